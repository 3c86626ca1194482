using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Kafka.Security;

/// <summary>Lists and changes the byte-rate quotas of users and client ids (KIP-546).</summary>
internal sealed class QuotaApi(IKafkaBroker broker, IKafkaClient client)
{
    private const string User = "user";
    private const string ClientId = "client-id";
    private const string Ip = "ip";
    private const byte MatchName = 0;
    private const byte MatchAny = 2;

    /// <summary>The broker does not identify clients by longer ids.</summary>
    private const int MaxClientIdLength = 100;

    private static readonly Dictionary<string, QuotaResource> Rates = new(StringComparer.Ordinal)
    {
        ["producer_byte_rate"] = QuotaResource.PublishRate,
        ["consumer_byte_rate"] = QuotaResource.ReadRate,
    };

    public async ValueTask DescribeAsync(DescribeClientQuotasRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        AdminOutcome outcome = await SecurityRequests.BeginAsync(broker, client, AclOperation.DescribeConfigs, cancellationToken);
        outcome = outcome.IsOk ? Validate(request.Components) : outcome;
        new DescribeClientQuotasResponse
        {
            Error = outcome.Error,
            Why = outcome.Message,
            Entries = outcome.IsOk ? [.. Stored().Where(entry => entry.Limits.Length > 0 && Matches(request, entry.Entity))] : null,
        }.Write(to);
    }

    public async ValueTask AlterAsync(AlterClientQuotasRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        AdminOutcome access = await SecurityRequests.BeginAsync(broker, client, AclOperation.AlterConfigs, cancellationToken);
        List<AlterClientQuotasResponse.Entry> results = [];
        foreach (AlterClientQuotasRequest.Entry entry in request.Entries)
        {
            AdminOutcome outcome =
                !access.IsOk ? access
                : FaultOf(entry) is { } fault ? AdminOutcome.Invalid(fault)
                : await ApplyAsync(entry, request.IsDryRun, cancellationToken);
            results.Add(
                new()
                {
                    Error = outcome.Error,
                    Why = outcome.Message,
                    Entity =
                    [
                        .. entry.Entity.Select(static one => new AlterClientQuotasResponse.Component { Type = one.Type, Name = one.Name }),
                    ],
                }
            );
        }

        new AlterClientQuotasResponse { Entries = [.. results] }.Write(to);
    }

    private IEnumerable<DescribeClientQuotasResponse.Entry> Stored()
    {
        foreach ((QuotaSubject subject, Quota quota) in broker.Image.Quotas.All)
        {
            if (QuotaEntity.Of(subject) is { } entity && SecurityRequests.MayManage(broker, client, entity))
            {
                yield return new()
                {
                    Entity = [.. Component(User, entity.User), .. Component(ClientId, entity.Client)],
                    Limits =
                    [
                        .. Rates
                            .Select(rate => new DescribeClientQuotasResponse.Limit { Key = rate.Key, Value = quota.LimitOf(rate.Value) })
                            .Where(static limit => limit.Value > 0),
                    ],
                };
            }
        }

        static DescribeClientQuotasResponse.Component[] Component(string type, string? name) =>
            name is null ? [] : [new() { Type = type, Name = name.Length == 0 ? null : name }];
    }

    private static bool Matches(DescribeClientQuotasRequest filter, DescribeClientQuotasResponse.Component[] entity) =>
        (!filter.IsStrict || entity.Length == filter.Components.Length)
        && filter.Components.All(wanted =>
            entity.Any(one => one.Type == wanted.Type && (wanted.Match == MatchAny || one.Name == wanted.Name))
        );

    private static AdminOutcome Validate(DescribeClientQuotasRequest.Component[] filter) =>
        filter.Any(static one => one.Type is not (User or ClientId or Ip))
            ? new(KafkaError.UnsupportedVersion, "the entity type must be user, client-id or ip")
        : filter.DistinctBy(static one => one.Type).Count() < filter.Length
        || (filter.Length > 1 && filter.Any(static one => one.Type == Ip))
            ? AdminOutcome.Invalid("a filter can have each entity type once, and cannot combine ip with another type")
        : filter.Any(static one => one.Match > MatchAny || (one.Match == MatchName) != (one.Name is not null))
            ? AdminOutcome.Invalid("an exact match requires a name, and the other match types must not have one")
        : default;

    private static string? FaultOf(AlterClientQuotasRequest.Entry entry) =>
        entry.Entity is not ([{ Type: User or ClientId }] or [{ Type: User }, { Type: ClientId }] or [{ Type: ClientId }, { Type: User }])
            ? "the entity must be a user, a client-id or both; quotas for IP addresses are not supported"
        : entry.Entity.Any(static one => one.Name is "") ? "an entity name must not be empty"
        : NameOf(entry, ClientId) is { } id && (id.Length > MaxClientIdLength || id.AsSpan().ContainsAnyExceptInRange('!', '~'))
            ? $"a client id in a quota can have up to {MaxClientIdLength} printable ASCII characters, without spaces"
        : entry.Changes.DistinctBy(static change => change.Key).Count() < entry.Changes.Length ? "a quota key appears more than once"
        : entry.Changes.Select(FaultOf).FirstOrDefault(static fault => fault is not null);

    private static string? FaultOf(AlterClientQuotasRequest.Change change) =>
        change switch
        {
            { IsRemoval: true, Key: "request_percentage" or "controller_mutation_rate" } => null, // tools remove every key that they do not set
            _ when !Rates.ContainsKey(change.Key) => "the supported quota keys are producer_byte_rate and consumer_byte_rate",
            { IsRemoval: false } when !double.IsInteger(change.Value) || change.Value is < 1 or > long.MaxValue =>
                $"{change.Key} must be a positive 64-bit integer",
            _ => null,
        };

    private static string? NameOf(AlterClientQuotasRequest.Entry entry, string type) =>
        entry.Entity.Where(one => one.Type == type).Select(static one => one.Name ?? string.Empty).FirstOrDefault();

    private async ValueTask<AdminOutcome> ApplyAsync(
        AlterClientQuotasRequest.Entry entry,
        bool isDryRun,
        CancellationToken cancellationToken
    )
    {
        QuotaEntity entity = new(NameOf(entry, User), NameOf(entry, ClientId));
        QuotaSubject subject = entity.ToSubject();
        AdminOutcome outcome = SecurityRequests.MayManage(broker, client, entity)
            ? AdminOutcome.Of(subject.Validate())
            : AdminOutcome.NeedsAdmin;
        if (!outcome.IsOk || isDryRun)
        {
            return outcome;
        }

        (QuotaResource Rate, long Limit)[] limits =
        [
            .. entry
                .Changes.Where(static change => Rates.ContainsKey(change.Key))
                .Select(static change => (Rates[change.Key], change.IsRemoval ? 0 : (long)change.Value)),
        ];
        outcome = AdminOutcome.Of(
            await broker.Planner.ApplyAsync(
                services =>
                {
                    Quota quota = limits.Aggregate(services.Image.Quotas.Of(subject), static (before, one) =>
                        before.With(one.Rate, one.Limit)
                    );
                    return services.Cluster.AlterTenantAsync(new(new TenantChange.SetQuota(subject, quota)), cancellationToken);
                },
                static _ => null,
                cancellationToken
            )
        );
        if (outcome.IsOk)
        {
            Array.ForEach(limits, one => client.AuditChange($"quota of {subject}: {one.Limit} {one.Rate.Name()}"));
        }

        return outcome;
    }
}
