namespace GoQueue.Broker.Groups;

public enum GroupState
{
    /// <summary>The group has no members. Its offsets are kept.</summary>
    Empty = 0,

    /// <summary>Every member has its target assignment.</summary>
    Stable = 1,

    /// <summary>Some partitions are moving between members. The others are still consumed.</summary>
    Rebalancing = 2,

    /// <summary>Delivers nothing until it is resumed.</summary>
    Paused = 3,
}
