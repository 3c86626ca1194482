using System.Text;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Planning;

namespace GoQueue.Server.Security.Audit;

/// <summary>What an administrative request is about; there is none on other requests.</summary>
internal sealed class AuditTrail
{
    private const int MaxNames = 100;
    private const int MaxRequest = 1000;

    private const int MaxChanges = 100;
    private const int MaxChangeText = 200;

    /// <summary>Plans are compared far from the request, by code that REST and gRPC share. Only administrative requests set this, so no other pays for it.</summary>
    private static readonly AsyncLocal<AuditTrail?> Attended = new();

    private readonly List<string> on = [];

    public IReadOnlyList<string> On => on;

    /// <summary>The body in JSON, or the beginning of a long one; empty without one. No administrative request holds a secret.</summary>
    public string Request { get; private set; } = string.Empty;

    /// <summary>What the act made otherwise, or the first hundred; empty where nobody has compared that.</summary>
    public IReadOnlyList<PlannedChange> Changes { get; private set; } = [];

    /// <summary>From here on, in the caller and in what it awaits, <see cref="Changed"/> speaks of this request.</summary>
    public static void Attend(HttpContext http)
    {
        if (http.Features.Get<AuditTrail>() is { } trail)
        {
            Attended.Value = trail;
        }
    }

    /// <summary>The act is done, and this is what it did.</summary>
    public static void Changed(IEnumerable<PlannedChange> changes)
    {
        if (Attended.Value is { } trail)
        {
            trail.Changes = [.. changes.Take(MaxChanges).Select(static change => new PlannedChange(change.What, Cut(change.From), Cut(change.To)))];
        }

        static string? Cut(string? text) => text is { Length: > MaxChangeText } ? text[..MaxChangeText] + "..." : text;
    }

    public void Add(ResourceKind kind, string name) => Add(name.Length == 0 ? AccessRule.NameOf(kind) : $"{AccessRule.NameOf(kind)} {name}");

    public void Add(string one)
    {
        if (on.Count < MaxNames && !on.Contains(one))
        {
            on.Add(one);
        }
    }

    public static void Note(HttpContext http, ReadOnlySpan<byte> body)
    {
        if (http.Features.Get<AuditTrail>() is { } trail)
        {
            trail.Take(Encoding.UTF8.GetString(body[..Math.Min(body.Length, 4 * MaxRequest)]));
        }
    }

    public void Take(string request) => Request = request.Length <= MaxRequest ? request : request[..MaxRequest] + "...";
}
