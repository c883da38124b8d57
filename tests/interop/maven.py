"""Class paths from Maven, which finds its repositories through the machine's own settings."""

import hashlib
import os
import shutil
import subprocess
from pathlib import Path

from . import OUTPUT, ROOT

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "sedge"
KAFKA_VERSION = "4.4.0"
# For short runs on few cores, these options save processor time.
THRIFTY_JVM = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
BUILD_TIMEOUT_S = 3600
POM = """<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>sedge</groupId><artifactId>class-path</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>{}</dependencies>
</project>
"""
DEPENDENCY = "<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version></dependency>"


def run_maven(folder: Path, *words: str) -> None:
    if not shutil.which("mvn"):
        raise SystemExit("mvn is not on the PATH: install Java 25 and Maven 3.10")
    command = ["mvn", "--batch-mode", "--no-transfer-progress", f"-Dmaven.repo.local={CACHE / 'maven'}", *words]
    environment = {**os.environ, "MAVEN_OPTS": " ".join([*THRIFTY_JVM, os.environ.get("MAVEN_OPTS", "")])}
    for _ in range(2):  # a download can fail for a moment
        done = subprocess.run(
            command, cwd=folder, env=environment, input="", capture_output=True, text=True, timeout=BUILD_TIMEOUT_S
        )
        if done.returncode == 0:
            return
    raise RuntimeError(f"Maven failed in {folder}:\n{done.stdout[-4000:]}{done.stderr[-1000:]}")


def class_path(*artifacts: str) -> str:
    """Of artifacts such as "org.slf4j:slf4j-simple:2.0.20", with all that they need at run time."""
    pom = POM.format("".join(DEPENDENCY.format(*artifact.split(":")) for artifact in artifacts))
    folder = CACHE / "class-paths" / hashlib.sha256(pom.encode()).hexdigest()[:16]
    listing = folder / "class-path"
    if not listing.exists() or not all(Path(jar).is_file() for jar in listing.read_text().split(os.pathsep)):
        print(f"   fetching {', '.join(artifacts)}", flush=True)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "pom.xml").write_text(pom)
        goal = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath"
        run_maven(folder, goal, "-DincludeScope=runtime", f"-Dmdep.outputFile={listing}")
    return listing.read_text()


def example_class_path(name: str) -> str:
    """Builds a copy of client/examples/kafka/NAME as its users would, unless that copy is up to date."""
    source, folder = ROOT / "client/examples/kafka" / name, OUTPUT / "examples" / name
    files = [source / "pom.xml", *sorted(path for path in (source / "src").rglob("*") if path.is_file())]
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest()
    stamp = folder / f"built-{digest}"
    if not stamp.exists():
        print(f"   building client/examples/kafka/{name}", flush=True)
        shutil.rmtree(folder, ignore_errors=True)
        shutil.copytree(source, folder, ignore=shutil.ignore_patterns("target"))
        run_maven(folder, "compile")
        stamp.touch()
    return os.pathsep.join([str(folder / "target/classes"), str(folder / "target/dependency/*")])
