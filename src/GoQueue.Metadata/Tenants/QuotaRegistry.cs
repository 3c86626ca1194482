using System.Collections.Immutable;

namespace GoQueue.Metadata.Tenants;

/// <summary>The quotas of an image. Immutable.</summary>
public sealed class QuotaRegistry
{
    public const int MaxCount = 10_000;

    public static readonly QuotaRegistry Empty = new(ImmutableSortedDictionary<QuotaSubject, Quota>.Empty);

    private readonly ImmutableSortedDictionary<QuotaSubject, Quota> quotas;

    private QuotaRegistry(ImmutableSortedDictionary<QuotaSubject, Quota> quotas) => this.quotas = quotas;

    public int Count => quotas.Count;

    /// <summary>The quotas of tenants, then users, then clients, each sorted by name.</summary>
    public IEnumerable<KeyValuePair<QuotaSubject, Quota>> All => quotas;

    /// <summary>Returns the subject's quota, or an unlimited one if none is set.</summary>
    public Quota Of(QuotaSubject subject) => quotas.TryGetValue(subject, out Quota? quota) ? quota : Quota.None;

    internal QuotaRegistry With(QuotaSubject subject, Quota quota) =>
        new(quota == Quota.None ? quotas.Remove(subject) : quotas.SetItem(subject, quota));
}
