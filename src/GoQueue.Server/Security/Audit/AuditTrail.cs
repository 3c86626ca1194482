using System.Text;
using GoQueue.Core.Text;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Planning;

namespace GoQueue.Server.Security.Audit;

/// <summary>Collects the audit details of an administrative request. Other requests have no trail.</summary>
internal sealed class AuditTrail
{
    private const string DryRun = "dry run";
    private const int MaxNames = 100;
    private const int MaxNameLength = 300;
    private const int MaxRequest = 1000;

    private const int MaxChanges = 100;
    private const int MaxChangeText = 200;

    /// <summary>
    /// The ambient trail, for the planning code that REST and gRPC share and that has no access to the request. Only administrative
    /// requests set it, so others incur no cost.
    /// </summary>
    private static readonly AsyncLocal<AuditTrail?> Current = new();

    private readonly List<string> resources = [];

    public IReadOnlyList<string> Resources => resources;

    /// <summary>The JSON body, truncated if long; empty if there is none. Credentials are masked.</summary>
    public string Request { get; private set; } = string.Empty;

    /// <summary>The first 100 changes that the operation applied; empty if they were not computed.</summary>
    public IReadOnlyList<PlannedChange> Changes { get; private set; } = [];

    /// <summary>Makes <see cref="Changed"/> refer to this request in the caller's async flow.</summary>
    public static void MakeCurrent(HttpContext http)
    {
        if (http.Features.Get<AuditTrail>() is { } trail)
        {
            Current.Value = trail;
        }
    }

    /// <summary>Records the changes of a completed operation.</summary>
    public static void Changed(IEnumerable<PlannedChange> changes)
    {
        if (Current.Value is { } trail)
        {
            trail.Changes =
            [
                .. changes.Take(MaxChanges).Select(static change => new PlannedChange(change.What, Cut(change.From), Cut(change.To))),
            ];
        }

        static string? Cut(string? text) => text is { Length: > MaxChangeText } ? text[..MaxChangeText] + "..." : text;
    }

    /// <summary>Shortens a name that a client has sent, so that one request cannot fill the log.</summary>
    public static string ShortName(string name) => name.Length <= MaxNameLength ? name : Shorten(name, MaxNameLength);

    public void Add(ResourceKind kind, string name) =>
        Add(name.Length == 0 ? AccessRule.NameOf(kind) : $"{AccessRule.NameOf(kind)} {name}");

    public void Add(string one)
    {
        one = ShortName(one);
        if (resources.Count < MaxNames && !resources.Contains(one))
        {
            resources.Add(one);
        }
    }

    /// <summary>Marks the entry of a request that changes nothing, if it is a dry run.</summary>
    public static void RecordDryRun(HttpContext http, bool isDryRun)
    {
        if (isDryRun && http.Features.Get<AuditTrail>() is { } trail && !trail.resources.Contains(DryRun))
        {
            trail.resources.Add(DryRun);
        }
    }

    public static void RecordBody(HttpContext http, ReadOnlySpan<byte> body)
    {
        if (http.Features.Get<AuditTrail>() is { } trail)
        {
            trail.SetRequest(Encoding.UTF8.GetString(body[..Math.Min(body.Length, 4 * MaxRequest)]));
        }
    }

    public void SetRequest(string request) => Request = Shorten(request, MaxRequest);

    private static string Shorten(string original, int limit)
    {
        string text = Secrets.Redact(original[..Math.Min(original.Length, 4 * limit)]); // before a cut can split a credential
        return text.Length <= limit ? text : text[..(char.IsHighSurrogate(text[limit - 1]) ? limit - 1 : limit)] + "...";
    }
}
