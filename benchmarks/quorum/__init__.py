"""Benchmarks of lab 2D's Raft, compared with etcd and ZooKeeper."""
