using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;

namespace GoQueue.Consensus.Tests.DotNextEngine;

/// <summary>The suite that judges both engines, with DotNext on one node.</summary>
public sealed class DotNextAloneContractTests : MetadataLogContract
{
    protected override Task<IMetadataLogHarness> CreateHarnessAsync() =>
        ClusterHarness.CreateAsync(new RaftOptions(), seed: 11, voters: 1, DotNextQuorum.Open);
}

/// <summary>On three.</summary>
public sealed class DotNextContractTests : MetadataLogContract
{
    protected override Task<IMetadataLogHarness> CreateHarnessAsync() =>
        ClusterHarness.CreateAsync(new RaftOptions(), seed: 12, voters: 3, DotNextQuorum.Open);
}

/// <summary>On three, with a snapshot every few entries, so that late members get one.</summary>
[Trait("Speed", "Slow")]
public sealed class DotNextWithSnapshotsContractTests : MetadataLogContract
{
    protected override Task<IMetadataLogHarness> CreateHarnessAsync() =>
        ClusterHarness.CreateAsync(new RaftOptions { SnapshotEveryEntries = 7 }, seed: 13, voters: 3, DotNextQuorum.Open);
}

/// <summary>On five.</summary>
[Trait("Speed", "Slow")]
public sealed class DotNextOnFiveContractTests : MetadataLogContract
{
    protected override Task<IMetadataLogHarness> CreateHarnessAsync() =>
        ClusterHarness.CreateAsync(new RaftOptions(), seed: 14, voters: 5, DotNextQuorum.Open);
}
