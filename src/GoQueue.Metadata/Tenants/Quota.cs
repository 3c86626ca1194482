using GoQueue.Core;

namespace GoQueue.Metadata.Tenants;

/// <summary>The cluster-wide limits of a tenant, user or client, by resource. Immutable.</summary>
public sealed record Quota
{
    public static readonly Quota None = new(new long[QuotaResources.All.Count + 1]);

    private readonly long[] limits; // Indexed by QuotaResource.

    private Quota(long[] limits) => this.limits = limits;

    /// <summary>Returns the limit for a resource; 0 means unlimited.</summary>
    public long LimitOf(QuotaResource resource) => limits[(int)resource];

    /// <summary>The limits that are set, sorted by resource number.</summary>
    public IEnumerable<KeyValuePair<QuotaResource, long>> Limits =>
        QuotaResources.All.Where(resource => LimitOf(resource) != 0).Select(resource => KeyValuePair.Create(resource, LimitOf(resource)));

    public Quota With(QuotaResource resource, long limit)
    {
        long[] changed = [.. limits];
        changed[(int)resource] = limit;
        return new Quota(changed);
    }

    public bool Equals(Quota? other) => other is not null && limits.AsSpan().SequenceEqual(other.limits);

    public override int GetHashCode() => Limits.Aggregate(0, static (hash, limit) => HashCode.Combine(hash, limit.Key, limit.Value));

    /// <summary>Returns the error for a request that would exceed a limit.</summary>
    public static Error Exceeded(QuotaSubject subject, QuotaResource resource, long limit, long used) =>
        new(
            ErrorCode.QuotaExceeded,
            $"{subject} has a quota of {limit} {resource.Name()} and uses {used}, so this request exceeds the quota; "
                + $"{resource.Remedy()}, or ask an admin to raise the quota (goqueue tenant set-quota)"
        );

    /// <summary>Returns null if the limits are valid, or else the error.</summary>
    public Error? Validate() =>
        limits.Any(static limit => limit < 0) ? new Error(ErrorCode.InvalidArgument, "a limit must be 0 or more; 0 means unlimited") : null;

    /// <summary>Returns true if a user or client has a limit that format version 1 allowed only for tenants.</summary>
    internal bool HasNonTenantUsageLimits(QuotaSubject subject) =>
        subject.Kind != QuotaKind.Tenant && Limits.Any(static limit => limit.Key >= QuotaResource.Topics);
}

/// <summary>The tenant, user or client that a quota applies to.</summary>
/// <param name="Name">The tenant name, the user name, or the client id with its tenant prefix.</param>
public readonly record struct QuotaSubject(QuotaKind Kind, string Name) : IComparable<QuotaSubject>
{
    public const int MaxLength = 249;

    public int CompareTo(QuotaSubject other) => Kind != other.Kind ? Kind.CompareTo(other.Kind) : string.CompareOrdinal(Name, other.Name);

    public override string ToString() => $"{Kind.ToString().ToLowerInvariant()} {Name}";

    /// <summary>Returns null if the name is valid, or else the error.</summary>
    public Error? Validate() =>
        Kind == QuotaKind.Tenant ? TenantName.Validate(Name)
        : Kind == QuotaKind.Entity && (Name.Length > QuotaEntity.MaxPathLength || QuotaEntity.Of(this)?.ToSubject() != this)
            ? new Error(
                ErrorCode.InvalidArgument,
                "a quota entity must be users/<default>, clients/<default> or users/USER/clients/CLIENT, "
                    + $"with percent-encoded names and at most {QuotaEntity.MaxPathLength} characters"
            )
        : Enum.IsDefined(Kind) && Name.Length is > 0 and <= MaxLength && Name.AsSpan().IndexOfAnyExceptInRange(' ', '~') < 0 ? null
        : new Error(
            ErrorCode.InvalidArgument,
            $"a quota applies to a tenant, or to a user or client whose name has 1 to {MaxLength} printable ASCII characters"
        );
}

/// <summary>The type of a quota subject. The numbers are part of the stored format.</summary>
public enum QuotaKind : byte
{
    Tenant = 1,
    User = 2,
    Client = 3,

    /// <summary>A default, or a combination of a user and a client id (<see cref="QuotaEntity"/>). Needs format level 2.</summary>
    Entity = 4,
}
