"""Benchmarks of lab 6, compared with ZooKeeper and etcd."""
