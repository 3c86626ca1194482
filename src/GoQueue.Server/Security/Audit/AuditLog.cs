using System.Globalization;
using System.Text.Json;
using System.Threading.Channels;
using GoQueue.Core.Text;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Tenants;
using GoQueue.Platform;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Security.Audit;

/// <summary>
/// Writes the audit log, a separate file with one JSON object per line. When the writer lags, administrative operations wait; their entries
/// are dropped only if the file cannot be written. Denials that arrive too fast are counted instead, and identical ones are merged into one
/// line per second.
/// </summary>
internal sealed class AuditLog : IAsyncDisposable
{
    private const string FurtherResources = "(further resources)";
    private const int MaxPending = 1000;
    private const int MaxAggregates = 1000;
    private static readonly TimeSpan AggregationWindow = TimeSpan.FromSeconds(1);

    private readonly AuditOptions options;
    private readonly TimeProvider time;
    private readonly ILogger log;
    private readonly Channel<byte[]> entries = Channel.CreateBounded<byte[]>(new BoundedChannelOptions(MaxPending) { SingleReader = true });
    private readonly Dictionary<EventKey, Aggregate> aggregates = [];
    private readonly Lock gate = new();
    private readonly DenialBudget denials;
    private readonly ITimer countTimer;
    private readonly Task writing;
    private bool isCountDue;

    public AuditLog(AccessOptions access, TimeProvider time, ILoggerFactory logging)
    {
        options = access.Audit;
        this.time = time;
        denials = new DenialBudget(time);
        Budget = new AuditBudget(time);
        countTimer = time.CreateTimer(
            static self => ((AuditLog)self!).WriteCounts(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        log = logging.CreateLogger("GoQueue.Server.Access.AuditLog");
        writing = IsOn ? Task.Run(WriteAsync) : Task.CompletedTask;
    }

    public bool IsOn => options.File is not null;

    public AuditBudget Budget { get; }

    /// <summary>Records an administrative operation and its outcome.</summary>
    public ValueTask RecordAsync(Caller caller, string act, AuditTrail about, string result)
    {
        if (!IsOn)
        {
            return ValueTask.CompletedTask;
        }

        byte[] line = LineOf(
            new AuditEntry(time.GetUtcNow(), caller, act, about.Resources, result, 1) { Request = about.Request, Changes = about.Changes }
        );
        Budget.Charge(caller, line.Length);
        return entries.Writer.WriteAsync(line);
    }

    /// <summary>Records a high-frequency event, such as a denial. A recent duplicate costs only a lookup.</summary>
    public void RecordAggregated(Caller caller, string act, string on, string result)
    {
        if (!IsOn)
        {
            return;
        }

        on = AuditTrail.ShortName(on);
        long count = 1;
        long now = time.GetTimestamp();
        lock (gate)
        {
            if (aggregates.Count >= MaxAggregates)
            {
                WriteCounts();
                aggregates.Clear();
            }

            EventKey key = new(caller.Tenant, caller.User, act, on, result);
            if (TryMerge(key, now))
            {
                return;
            }

            if (result == "denied" && !denials.TryTake(caller))
            {
                on = FurtherResources;
                key = new(caller.Tenant, caller.User, act, on, result);
                if (TryMerge(key, now))
                {
                    return;
                }
            }

            count += aggregates.GetValueOrDefault(key).Count;
            aggregates[key] = new Aggregate(caller, now, 0);
        }

        Write(caller, act, on, result, count);
    }

    public async ValueTask DisposeAsync()
    {
        await countTimer.DisposeAsync();
        WriteCounts();
        entries.Writer.TryComplete();
        await writing;
    }

    private void Write(Caller caller, string act, string on, string result, long count) =>
        entries.Writer.TryWrite(LineOf(new AuditEntry(time.GetUtcNow(), caller, act, on.Length == 0 ? [] : [on], result, count)));

    /// <summary>Counts the event if an identical one was written within the window. The caller holds the lock.</summary>
    private bool TryMerge(EventKey key, long now)
    {
        if (!aggregates.TryGetValue(key, out Aggregate before) || time.GetElapsedTime(before.Since, now) >= AggregationWindow)
        {
            return false;
        }

        aggregates[key] = before with { Count = before.Count + 1 };
        if (!isCountDue)
        {
            isCountDue = true;
            countTimer.Change(AggregationWindow, Timeout.InfiniteTimeSpan);
        }

        return true;
    }

    /// <summary>Writes the merged events that no later event has reported.</summary>
    private void WriteCounts()
    {
        lock (gate)
        {
            isCountDue = false;
            foreach ((EventKey key, Aggregate merged) in aggregates.Where(static one => one.Value.Count > 0).ToArray())
            {
                aggregates[key] = merged with { Since = time.GetTimestamp(), Count = 0 };
                Write(merged.Caller, key.Act, key.On, key.Result, merged.Count);
            }
        }
    }

    private async Task WriteAsync()
    {
        while (await entries.Reader.WaitToReadAsync())
        {
            try
            {
                Rotate();
                using FileStream file = Open();
                while (file.Length < options.MaxBytes && entries.Reader.TryRead(out byte[]? line))
                {
                    file.Write(line);
                }

                file.Flush(flushToDisk: true);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // Keep running: a full disk must not prevent an admin from freeing space.
                AccessLog.AuditNotWritten(log, options.File!, failure);
                await Task.Delay(AggregationWindow, time);
                while (entries.Reader.Count > MaxPending / 2 && entries.Reader.TryRead(out _))
                {
                    // Drop the oldest entries first.
                }
            }
        }
    }

    private FileStream Open()
    {
        FileStreamOptions mode = new()
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
        };
        mode.SetCreateMode(FilePermissions.OwnerOnly);
        return new FileStream(options.File!, mode);
    }

    /// <summary>Renames FILE to FILE.1, FILE.1 to FILE.2 and so on, and discards the oldest file.</summary>
    private void Rotate()
    {
        string path = options.File!;
        if (new FileInfo(path) is not { Exists: true } file || file.Length < options.MaxBytes)
        {
            return;
        }

        for (int i = options.MaxFiles; i > 0; i--)
        {
            string older = i == 1 ? path : $"{path}.{(i - 1).ToString(CultureInfo.InvariantCulture)}";
            if (File.Exists(older))
            {
                File.Move(older, $"{path}.{i.ToString(CultureInfo.InvariantCulture)}", overwrite: true);
            }
        }
    }

    /// <summary>Formats an entry as one line. The JSON writer escapes all line breaks.</summary>
    private static byte[] LineOf(AuditEntry entry)
    {
        using MemoryStream line = new();
        using (Utf8JsonWriter json = new(line))
        {
            json.WriteStartObject();
            json.WriteString("time"u8, entry.At);
            json.WriteString("user"u8, entry.Caller.User);
            if (entry.Caller.Tenant != TenantName.Default)
            {
                json.WriteString("tenant"u8, entry.Caller.Tenant);
            }

            json.WriteString("credential"u8, entry.Caller.Credential.ToString().ToLowerInvariant());
            json.WriteString("address"u8, entry.Caller.Address?.ToString());
            json.WriteString("client"u8, entry.Caller.ClientId);
            json.WriteString("act"u8, entry.Act);
            json.WriteStartArray("on"u8);
            foreach (string one in entry.On)
            {
                json.WriteStringValue(Secrets.Redact(one));
            }

            json.WriteEndArray();
            if (entry.Request.Length > 0)
            {
                json.WriteString("request"u8, entry.Request);
            }

            WriteChanges(json, entry.Changes);
            json.WriteString("result"u8, entry.Result);
            if (entry.Count > 1)
            {
                json.WriteNumber("count"u8, entry.Count);
            }

            json.WriteEndObject();
        }

        line.WriteByte((byte)'\n');
        return line.ToArray();
    }

    private static void WriteChanges(Utf8JsonWriter json, IReadOnlyList<PlannedChange> changes)
    {
        if (changes.Count == 0)
        {
            return;
        }

        json.WriteStartArray("changes"u8);
        foreach (PlannedChange change in changes)
        {
            json.WriteStartObject();
            json.WriteString("what"u8, change.What);
            json.WriteString("from"u8, change.From);
            json.WriteString("to"u8, change.To);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private readonly record struct EventKey(string Tenant, string User, string Act, string On, string Result);

    /// <param name="Count">The events since the last line.</param>
    private readonly record struct Aggregate(Caller Caller, long Since, long Count);

    private sealed record AuditEntry(DateTimeOffset At, Caller Caller, string Act, IReadOnlyList<string> On, string Result, long Count)
    {
        public string Request { get; init; } = string.Empty;

        public IReadOnlyList<PlannedChange> Changes { get; init; } = [];
    }
}
