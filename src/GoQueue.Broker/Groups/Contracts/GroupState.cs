namespace GoQueue.Broker.Groups;

public enum GroupState
{
    /// <summary>Nobody has joined; positions are kept.</summary>
    Empty = 0,

    /// <summary>Every member has what it is to have.</summary>
    Stable = 1,

    /// <summary>Some partitions are on their way from one member to another; the others are read on.</summary>
    Rebalancing = 2,

    /// <summary>Delivers nothing until it is resumed.</summary>
    Paused = 3,
}
