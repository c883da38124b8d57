"""card_image.py FOLDER MOUNTPOINT: shows the folder's files at the speed of an SD card, until it is unmounted."""

import os
import sys
import time

import fuse

SYNC_S, READ_BYTES_PER_S, WRITTEN_BYTES_PER_S = 0.015, 20e6, 10e6


class SlowFiles(fuse.Operations):  # type: ignore[misc]
    def __init__(self, folder: str) -> None:
        self.folder = folder

    def getattr(self, path: str, _file: int | None = None) -> dict[str, int]:
        about = os.stat(self.folder + path)
        return {"st_mode": about.st_mode, "st_size": about.st_size, "st_nlink": 1}

    def open(self, path: str, _flags: int) -> int:
        return os.open(self.folder + path, os.O_RDWR)

    def release(self, _path: str, file: int) -> None:
        os.close(file)

    def read(self, _path: str, size: int, position: int, file: int) -> bytes:
        time.sleep(size / READ_BYTES_PER_S)
        return os.pread(file, size, position)

    def write(self, _path: str, data: bytes, position: int, file: int) -> int:
        time.sleep(len(data) / WRITTEN_BYTES_PER_S)
        return os.pwrite(file, data, position)

    def fsync(self, *_: object) -> None:
        time.sleep(SYNC_S)


if __name__ == "__main__":
    fuse.FUSE(SlowFiles(sys.argv[1]), sys.argv[2], foreground=True, nothreads=True, big_writes=True)
