using GoQueue.Core.Text;

namespace GoQueue.Client.Groups;

/// <summary>The ways to settle a message.</summary>
internal enum Settlement
{
    Ack,
    Nack,
    Snooze,
    Reject,

    /// <summary>Releases the message for immediate redelivery without counting a failure.</summary>
    GiveBack,

    /// <summary>Extends the lease at the application's request.</summary>
    Extend,

    /// <summary>Automatically renews the leases that are still unsettled when the request is sent.</summary>
    Renew,
}

/// <summary>A settlement and its parameters. Messages with equal values share a request.</summary>
/// <param name="Millis">The redelivery delay or the lease duration.</param>
/// <param name="At">An absolute redelivery time in Unix milliseconds, instead of a delay.</param>
internal readonly record struct SettlementOperation(Settlement Settlement, long? Millis = null, string? Reason = null, long? At = null)
{
    private const int MaxReason = 1000;

    private static long lastResultNumber;

    public static SettlementOperation Ack => default;

    public static SettlementOperation GiveBack => new(Settlement.GiveBack, 0);

    /// <summary>
    /// Releases a message that the application has not processed, so that it keeps its attempt number and its rate permit.
    /// </summary>
    public static SettlementOperation GiveBackUnstarted => GiveBack with { IsUnstarted = true };

    public bool IsUnstarted { get; private init; }

    /// <summary>The progress that an extension reports. A renewal with progress covers only one message.</summary>
    public string? Progress { get; init; }

    /// <summary>The result that an acknowledgement carries. It shares a field, because every settlement hashes this struct.</summary>
    public string? Result => Settlement == Settlement.Ack ? Reason : null;

    /// <summary>A request with a result must name one message, so a serial number makes the value differ from all others.</summary>
    public static SettlementOperation AckWith(string? result) =>
        result is null ? Ack : new(Settlement.Ack, Reason: result, At: Interlocked.Increment(ref lastResultNumber));

    public static SettlementOperation Nack(TimeSpan? delay, string? reason) =>
        new(Settlement.Nack, (long?)delay?.TotalMilliseconds, Short(reason));

    public static SettlementOperation Nack(DateTimeOffset deliverAt, string? reason) =>
        new(Settlement.Nack, null, Short(reason), deliverAt.ToUnixTimeMilliseconds());

    public static SettlementOperation Snooze(TimeSpan delay, string? reason) =>
        new(Settlement.Snooze, (long)delay.TotalMilliseconds, Short(reason));

    public static SettlementOperation Reject(string? reason) => new(Settlement.Reject, null, Short(reason));

    public static SettlementOperation Extend(TimeSpan visibility) =>
        new(Settlement.Extend, (long)Math.Ceiling(visibility.TotalMilliseconds));

    public static SettlementOperation Renew(TimeSpan visibility) => new(Settlement.Renew, (long)Math.Ceiling(visibility.TotalMilliseconds));

    private static string? Short(string? reason) => reason is null ? null : BoundedText.Cut(reason, MaxReason);
}
