namespace GoQueue.Chaos.Nemesis;

/// <summary>Creates a trial's cluster and removes it on disposal.</summary>
internal interface ITestBedMaker : IAsyncDisposable
{
    /// <param name="count">The number of nodes, named n1 to n{count}. Ignored for an attached cluster.</param>
    /// <param name="damagedNode">The only node whose files may be corrupted.</param>
    /// <param name="topic">The topic under load.</param>
    /// <param name="cancellationToken">Cancels the setup.</param>
    Task<TestBed> MakeAsync(int count, string damagedNode, string topic, CancellationToken cancellationToken);
}
