"""The benchmark of scripts/bench_site."""
