using System.ComponentModel;

namespace GoQueue.Server.Protocols.OpenApi;

/// <summary>Every failure, as application/problem+json.</summary>
internal sealed record ProblemAnswer
{
    public required string Type { get; init; }

    public required string Title { get; init; }

    public required int Status { get; init; }

    public required string Detail { get; init; }

    public required string Instance { get; init; }

    [Description("Stable error code, for example UNKNOWN_TOPIC.")]
    public required string Code { get; init; }

    [Description("Whether a retry of the same request may succeed. If so, Retry-After specifies when to retry.")]
    public required bool Retriable { get; init; }

    [Description(
        "For a publish: whether the message may have been stored despite the error. If so, a retry can store a duplicate unless the "
            + "request specifies a producer."
    )]
    public bool? MayBeStored { get; init; }

    [Description("The trace id from the request's traceparent, if it had one. It also appears in the server log.")]
    public required string TraceId { get; init; }
}
