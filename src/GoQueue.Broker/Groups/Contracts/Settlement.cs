namespace GoQueue.Broker.Groups;

/// <summary>What becomes of leased messages. Numbers are part of the peer protocol.</summary>
public enum Settlement
{
    /// <summary>Done: never delivered to the group again.</summary>
    Acknowledge = 1,

    /// <summary>Failed: delivered again after a pause, up to the attempts that the topic allows; then dead-lettered.</summary>
    Return = 2,

    /// <summary>Will never work: straight to the dead letters.</summary>
    Reject = 3,

    /// <summary>Leased for longer, or given back at once without counting as failed.</summary>
    Extend = 4,

    /// <summary>It has outlived its time: to the dead letters if the topic asks for that, else done.</summary>
    Expire = 5,
}
