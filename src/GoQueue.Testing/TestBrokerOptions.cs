using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Testing;

/// <summary>Options for a <see cref="TestBroker"/>. All are optional.</summary>
public sealed record TestBrokerOptions
{
    /// <summary>Server options by name, for example <c>http.max-body-bytes</c> with the value <c>64KiB</c>.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>The broker's clock time at startup, for testing cron schedules. Null uses the system time.</summary>
    public DateTimeOffset? Now { get; init; }

    /// <summary>Receives the broker's log output. Default: no logging.</summary>
    public ILoggerFactory Logging { get; init; } = NullLoggerFactory.Instance;
}
