namespace GoQueue.Broker.PartitionLoops;

/// <summary>One replica's statistics, for metrics.</summary>
internal readonly record struct ReplicaStats(bool Leads, bool IsUnderReplicated, bool IsBlocked, int InSync, long LargestLag);
