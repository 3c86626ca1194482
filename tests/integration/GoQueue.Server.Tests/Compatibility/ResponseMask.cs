using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using GoQueue.Server.Tests.Access.Matrix;

namespace GoQueue.Server.Tests.Compatibility;

/// <summary>Removes everything from a response that can differ between two runs. Numbers are masked unless their field is listed.</summary>
/// <param name="scene">The number of the request's scene. List items that belong to other scenes are removed.</param>
internal sealed partial class ResponseMask(Call call, int scene)
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static readonly HashSet<string> IgnoredHeaders = Set("date content-length transfer-encoding grpc-status grpc-message");

    private static readonly HashSet<string> StableNumbers = Set(
        """
        status error_code partition replicationFactor minInSyncReplicas retentionMs retentionBytes segmentBytes segmentMs
        maxMessageBytes maxAttempts visibilityMs retryBackoffMs flushIntervalMs deduplicationWindowMs timeoutMs sessionTimeoutMs everyMs
        attempt maxTopics valueSize firstHash lastHash memberCount
        """
    );

    /// <summary>Stable only without a consumer group, whose state records are written in the background and take offsets.</summary>
    private static readonly HashSet<string> Offsets = Set(
        "offset firstOffset baseOffset nextOffset logStartOffset highWatermark lastStableOffset"
    );

    /// <summary>Fields and headers of which only the type is recorded.</summary>
    private static readonly HashSet<string> Opaque = Set(
        """
        id receipt secret cursor nextPageToken batches batch data member incarnation clusterId topicId traceId
        grpc-status-details-bin content-security-policy
        """
    );

    /// <summary>Fields whose presence depends on timing.</summary>
    private static readonly HashSet<string> Transient = Set("lastUsedMs lastContactMs parentEnd diskBytes diskFreeBytes caughtUp");

    /// <summary>
    /// Calls that report on background work or on the machine, or that return partial results after a time limit. Only the types of their
    /// top-level fields are recorded.
    /// </summary>
    private static readonly HashSet<string> Reports = Set(
        """
        /openapi/{documentName}.json /v1/admin/events /v1/admin/rates /v1/admin/connections /v1/admin/diagnostics /v1/admin/audit
        /v1/admin/config /v1/traces /v1/traces/search /v1/traces/{traceId} /v1/admin/health /v1/topic/stats /v1/dead-letters
        Cluster/GetClusterHealth GoQueue/ListTopicStats
        /v1/admin/history /v1/topics/{topic}/history /v1/groups/{group}/history /v1/groups/{group}/consumers /v1/group/stats
        Monitoring/GetClusterHistory Monitoring/GetTopicHistory Monitoring/GetGroupHistory Monitoring/ListConsumers
        Monitoring/ListGroupStats
        Cluster/ListEvents Nodes/GetRates Nodes/ListConnections Nodes/GetDiagnostics Nodes/ListSettings Traces/Get Traces/Search
        """
    );

    private readonly bool hasGroup = call.Named().Concat(call.Given).Any(static name => GroupValue().IsMatch(name));

    public static string Text(string text) => Digits().Replace(Id().Replace(RandomText().Replace(text, "#"), "#"), "#");

    public static string Headers(IEnumerable<(string Name, string Value)> headers)
    {
        IEnumerable<string> shown =
            from header in headers
            let name = header.Name.ToLowerInvariant()
            where !IgnoredHeaders.Contains(name)
            select Opaque.Contains(name) ? name : $"{name}: {Text(header.Value)}";
        return $"[{string.Join(" | ", shown.Order(StringComparer.Ordinal))}]";
    }

    public string Json(string json, bool isSuccess)
    {
        bool isReport = isSuccess && Reports.Contains(call.Name.Split(' ')[^1].Replace("/goqueue.v1.", "", StringComparison.Ordinal));
        return Mask(string.Empty, JsonNode.Parse(json), isReport);
    }

    private string Mask(string name, JsonNode? node, bool isReport = false) =>
        node switch
        {
            null => "null",
            _ when Opaque.Contains(name) => Shape(node),
            JsonObject fields => "{"
                + string.Join(
                    ',',
                    fields
                        .Where(static field => !Transient.Contains(field.Key))
                        .Select(field => $"{Text(field.Key)}:{(isReport ? Shape(field.Value) : Mask(field.Key, field.Value))}")
                )
                + "}",

            // Many lists are ordered by a random id.
            JsonArray items => "["
                + string.Join(
                    ',',
                    items
                        .Where(IsOfThisScene)
                        .Select(item => Mask(name, item))
                        .Distinct(StringComparer.Ordinal)
                        .Order(StringComparer.Ordinal)
                )
                + "]",
            _ when StableNumbers.Contains(name) || (Offsets.Contains(name) && !hasGroup) => node.ToJsonString(Readable),
            _ when node.GetValueKind() == JsonValueKind.Number => "#",
            _ when long.TryParse(node.ToString(), out _) => "\"#\"",
            _ => Text(node.ToJsonString(Readable)),
        };

    private bool IsOfThisScene(JsonNode? item) =>
        SceneName().Matches(item?.ToJsonString() ?? string.Empty) is var names
        && (names.Count == 0 || names.Any(name => name.Groups["scene"].Value == $"{scene}"));

    private static string Shape(JsonNode? node) =>
        (node?.GetValueKind() ?? JsonValueKind.Null) switch
        {
            JsonValueKind.True or JsonValueKind.False => "<Boolean>",
            JsonValueKind kind => $"<{kind}>",
        };

    private static HashSet<string> Set(string words) => [.. words.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)];

    [GeneratedRegex("-(?<scene>[0-9]+)-x|(?:team|empty)(?<scene>[0-9]+)", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex SceneName();

    [GeneratedRegex("[gG]roup|[rR]edrive|deadLetters", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex GroupValue();

    /// <summary>A time in ISO 8601, a GUID or a hexadecimal id.</summary>
    [GeneratedRegex(
        @"\d{4}-\d\d-\d\dT[\d:.]+Z?|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\da-f]{12,}",
        RegexOptions.None,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex Id();

    /// <summary>An API key id, a traceparent in Base64, or the arbitrary topic that a failed drain names.</summary>
    [GeneratedRegex(
        @"(?<=key |keys/)\w{12}\b|MDAt[\w+/]+==|(?<=of topic )\S+(?= requires)",
        RegexOptions.None,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex RandomText();

    [GeneratedRegex(@"(?<![./]v|utf-)\d+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Digits();
}
