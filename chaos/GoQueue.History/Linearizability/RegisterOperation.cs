namespace GoQueue.History.Linearizability;

/// <summary>What an operation does to a register whose values are numbers.</summary>
public enum RegisterAction : byte
{
    /// <summary>Sets <see cref="RegisterOperation.Value"/>.</summary>
    Write,

    /// <summary>Finds <see cref="RegisterOperation.Value"/>.</summary>
    Read,

    /// <summary>Finds <see cref="RegisterOperation.Expected"/> and sets <see cref="RegisterOperation.Value"/>.</summary>
    CompareAndSet,

    /// <summary>Finds anything but <see cref="RegisterOperation.Expected"/>: a failed compare-and-set.</summary>
    FindOther,

    /// <summary>
    /// Finds anything but <see cref="RegisterOperation.Expected"/> and sets <see cref="RegisterOperation.Value"/>. Models operations that
    /// require an existing object.
    /// </summary>
    Replace,
}

/// <summary>One operation on one register: it took effect at one moment between its call and its return.</summary>
/// <param name="Call">Position of the invocation in the history.</param>
/// <param name="Return">
/// The index of the outcome, or <see cref="Never"/> if it is unknown. The operation may then take effect at any time after the call, or
/// never.
/// </param>
public readonly record struct RegisterOperation(RegisterAction Action, long Value, long Expected, long Call, long Return)
{
    /// <summary>The <see cref="Return"/> value of an operation without a response.</summary>
    public const long Never = long.MaxValue;

    /// <summary>An unknown register value, which matches whatever the first operation observes.</summary>
    public const long Unknown = long.MinValue;

    /// <summary>The value of an object that does not exist.</summary>
    public const long Absent = long.MinValue + 1;

    /// <summary>The unknown value of an existing object, which matches anything except <see cref="Absent"/>.</summary>
    public const long Present = long.MinValue + 2;

    /// <summary>It did take effect.</summary>
    public bool IsCertain => Return != Never;

    /// <summary>Applies it to a state.</summary>
    /// <returns>False when it cannot happen there.</returns>
    public bool TryApply(long state, out long next)
    {
        next =
            Action != RegisterAction.FindOther ? Value
            : state == Unknown && Expected == Absent ? Present
            : state;
        return Action switch
        {
            RegisterAction.Write => true,
            RegisterAction.Read => IsFound(state, Value),
            RegisterAction.CompareAndSet => IsFound(state, Expected),
            _ => state != Expected,
        };
    }

    private static bool IsFound(long state, long wanted) => state == wanted || state == Unknown || (state == Present && wanted != Absent);

    public override string ToString() =>
        Action switch
        {
            RegisterAction.Write => $"write {Value}",
            RegisterAction.Read => $"read {Value}",
            RegisterAction.CompareAndSet => $"cas {Expected}->{Value}",
            RegisterAction.Replace => $"not {Expected}->{Value}",
            _ => $"not {Expected}",
        };
}
