using System.ComponentModel;

namespace GoQueue.Server.Rest.Access;

/// <summary>Answer of GET /v1/admin/audit.</summary>
internal sealed record AuditAnswer
{
    [Description("False: this node writes no audit log (audit.file).")]
    public required bool Recorded { get; init; }

    public required IReadOnlyList<AuditEntryAnswer> Entries { get; init; }
}

/// <summary>A line of the audit log.</summary>
internal sealed record AuditEntryAnswer
{
    [Description("RFC 3339.")]
    public required string Time { get; init; }

    [Description("Empty while nobody is asked who they are.")]
    public required string User { get; init; }

    public required string Credential { get; init; }

    public string? Address { get; init; }

    public required string Client { get; init; }

    public required string Act { get; init; }

    public required IReadOnlyList<string> On { get; init; }

    [Description("The body of the request, or its first 1000 characters.")]
    public string? Request { get; init; }

    [Description("What became of what, the first hundred: of acts that were done as a plan had shown them, and of resets of offsets.")]
    public IReadOnlyList<AuditedChange>? Changes { get; init; }

    public required string Result { get; init; }

    [Description("How many alike; absent for one.")]
    public long? Count { get; init; }
}

/// <summary>One thing that an act made otherwise.</summary>
internal sealed record AuditedChange
{
    public required string What { get; init; }

    [Description("Before; null when it was not there.")]
    public string? From { get; init; }

    [Description("After; null when it is gone.")]
    public string? To { get; init; }
}
