namespace GoQueue.Core;

/// <summary>The id of an idempotent producer. It is allocated through the metadata log and never reused.</summary>
public readonly record struct ProducerId(long Value) : IComparable<ProducerId>
{
    /// <summary>The batch has no producer id.</summary>
    public static readonly ProducerId None = new(-1);

    public bool IsNone => Value < 0;

    public int CompareTo(ProducerId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}
