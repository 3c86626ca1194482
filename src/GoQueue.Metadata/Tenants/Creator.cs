namespace GoQueue.Metadata.Tenants;

/// <summary>
/// The user and client that created a topic or began a transaction. It is charged to both quotas, regardless of who uses it.
/// </summary>
/// <param name="User">
/// The user, as <see cref="TenantUsers"/> names it. Empty without authentication and for resources that brokers create.
/// </param>
/// <param name="Client">The client id with its tenant prefix. Empty if unknown and for resources that brokers create.</param>
public sealed record Creator(string User, string Client)
{
    public static readonly Creator None = new(string.Empty, string.Empty);

    /// <summary>Creates an instance, omitting names that are not valid quota subjects.</summary>
    public static Creator Of(string user, string client) => new(Limitable(QuotaKind.User, user), Limitable(QuotaKind.Client, client));

    /// <summary>Returns the quota subjects that a resource is charged to.</summary>
    /// <param name="tenant">The tenant that owns the resource.</param>
    public IEnumerable<QuotaSubject> HoldersIn(string tenant)
    {
        yield return new QuotaSubject(QuotaKind.Tenant, tenant);
        if (User.Length > 0)
        {
            yield return new QuotaSubject(QuotaKind.User, User);
        }

        if (Client.Length > 0)
        {
            yield return new QuotaSubject(QuotaKind.Client, Client);
        }
    }

    internal bool IsValid => this == Of(User, Client);

    private static string Limitable(QuotaKind kind, string name) =>
        name.Length == 0 || new QuotaSubject(kind, name).Validate() is null ? name : string.Empty;
}
