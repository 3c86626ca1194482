using System.Collections.Immutable;
using System.Security.Cryptography;
using GoQueue.Metadata.Access;

namespace GoQueue.Metadata.Tenants;

/// <summary>The quotas of an image. Immutable.</summary>
public sealed class QuotaRegistry
{
    public const int MaxCount = 10_000;

    public static readonly QuotaRegistry Empty = new(ImmutableSortedDictionary<QuotaSubject, Quota>.Empty);

    private readonly ImmutableSortedDictionary<QuotaSubject, Quota> quotas;

    private readonly Lazy<bool> hasEntities;

    private QuotaRegistry(ImmutableSortedDictionary<QuotaSubject, Quota> quotas)
    {
        this.quotas = quotas;
        hasEntities = new(() =>
            quotas.Keys.Any(static subject => subject is { Kind: QuotaKind.Entity } or { Name: AccessSubject.AnonymousUser })
        );
    }

    public int Count => quotas.Count;

    /// <summary>The quotas of tenants, then users, then clients, each sorted by name.</summary>
    public IEnumerable<KeyValuePair<QuotaSubject, Quota>> All => quotas;

    /// <summary>Returns the subject's quota, or an unlimited one if none is set.</summary>
    public Quota Of(QuotaSubject subject)
    {
        int suffix = subject.Kind == QuotaKind.Entity ? subject.Name.IndexOf('#') : -1;
        return quotas.TryGetValue(suffix < 0 ? subject : subject with { Name = subject.Name[..suffix] }, out Quota? quota)
            ? quota
            : Quota.None;
    }

    /// <summary>
    /// Adds the most specific entity that limits the rate to a caller's subjects. The entity gets a suffix derived from the caller's names,
    /// so that callers do not share a default quota.
    /// </summary>
    public IReadOnlyList<QuotaSubject> WithEntity(IReadOnlyList<QuotaSubject> subjects, QuotaResource rate)
    {
        if (rate > QuotaResource.ReadRate || !hasEntities.Value)
        {
            return subjects;
        }

        string user = subjects.FirstOrDefault(static subject => subject.Kind == QuotaKind.User).Name ?? AccessSubject.AnonymousUser;
        string client = subjects.FirstOrDefault(static subject => subject.Kind == QuotaKind.Client).Name ?? string.Empty;
        foreach (QuotaEntity entity in QuotaEntity.Matching(user, client))
        {
            QuotaSubject subject = entity.ToSubject();
            if (Of(subject).LimitOf(rate) == 0)
            {
                continue;
            }

            if (subject.Kind != QuotaKind.Entity)
            {
                return subjects.Contains(subject) ? subjects : [.. subjects, subject];
            }

            string caller = $"{(entity.User is null ? null : user)}\n{(entity.Client is null ? null : client)}";
            string suffix = Convert.ToHexString(SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(caller)), 0, 8);
            return [.. subjects, subject with { Name = $"{subject.Name}#{suffix}" }];
        }

        return subjects;
    }

    internal QuotaRegistry With(QuotaSubject subject, Quota quota) =>
        new(quota == Quota.None ? quotas.Remove(subject) : quotas.SetItem(subject, quota));
}
