using GoQueue.Core;

namespace GoQueue.Metadata.Tenants;

/// <summary>How much somebody may have or do, by resource. Limits hold for the whole cluster. Immutable.</summary>
public sealed record Quota
{
    public static readonly Quota None = new(new long[QuotaResources.All.Count + 1]);

    private readonly long[] limits; // by the number of the resource

    private Quota(long[] limits) => this.limits = limits;

    /// <summary>0 for no limit.</summary>
    public long LimitOf(QuotaResource resource) => limits[(int)resource];

    /// <summary>In the order of their numbers, without what is not limited.</summary>
    public IEnumerable<KeyValuePair<QuotaResource, long>> Limits => QuotaResources.All.Where(resource => LimitOf(resource) != 0).Select(resource => KeyValuePair.Create(resource, LimitOf(resource)));

    public Quota With(QuotaResource resource, long limit)
    {
        long[] changed = [.. limits];
        changed[(int)resource] = limit;
        return new Quota(changed);
    }

    public bool Equals(Quota? other) => other is not null && limits.AsSpan().SequenceEqual(other.limits);

    public override int GetHashCode() => Limits.Aggregate(0, static (hash, limit) => HashCode.Combine(hash, limit.Key, limit.Value));

    /// <summary>The refusal of whatever would be more than a limit.</summary>
    public static Error Exceeded(QuotaSubject subject, QuotaResource resource, long limit, long used) => new(
        ErrorCode.QuotaExceeded,
        $"{subject} has a quota of {limit} {resource.Name()} and uses {used}, so this request exceeds the quota; "
            + $"{resource.WayOut()}, or ask an admin to raise the quota (goqueue tenant set-quota)");

    /// <summary>Null when these can be limits.</summary>
    public Error? Validate() => limits.Any(static limit => limit < 0) ? new Error(ErrorCode.InvalidArgument, "a limit must be 0 or more; 0 means unlimited") : null;

    /// <summary>Whether it limits what only tenants could have in the first version of the format.</summary>
    internal bool HasStocksOf(QuotaSubject subject) => subject.Kind != QuotaKind.Tenant && Limits.Any(static limit => limit.Key >= QuotaResource.Topics);
}

/// <summary>Who has a quota.</summary>
/// <param name="Name">Of a tenant, of a user, or what clients call themselves, with their tenant before it.</param>
public readonly record struct QuotaSubject(QuotaKind Kind, string Name) : IComparable<QuotaSubject>
{
    public const int MaxLength = 249;

    public int CompareTo(QuotaSubject other) => Kind != other.Kind ? Kind.CompareTo(other.Kind) : string.CompareOrdinal(Name, other.Name);

    public override string ToString() => $"{Kind.ToString().ToLowerInvariant()} {Name}";

    /// <summary>Null when somebody may be called so.</summary>
    public Error? Validate() =>
        Kind == QuotaKind.Tenant ? TenantName.Validate(Name)
        : Enum.IsDefined(Kind) && Name.Length is > 0 and <= MaxLength && Name.AsSpan().IndexOfAnyExceptInRange(' ', '~') < 0 ? null
        : new Error(ErrorCode.InvalidArgument,
            $"a quota applies to a tenant, or to a user or client whose name has 1 to {MaxLength} printable ASCII characters");
}

/// <summary>Numbers are part of the format.</summary>
public enum QuotaKind : byte
{
    Tenant = 1,
    User = 2,
    Client = 3,
}
