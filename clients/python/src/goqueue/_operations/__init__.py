"""The REST operations, one module per feature. See _session.py for how they run."""
