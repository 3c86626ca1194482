namespace GoQueue.Metadata.Tenants;

/// <summary>
/// A Kafka quota entity: a user, a client id or both. A null component is absent, and an empty component is the default, which applies to
/// each name separately.
/// </summary>
public readonly record struct QuotaEntity(string? User, string? Client)
{
    /// <summary>Leaves room in a subject name for the suffix that identifies one caller's usage.</summary>
    public const int MaxPathLength = 230;

    private const string Default = "<default>";

    /// <summary>Returns the entity of a subject, or null for a tenant or a malformed path.</summary>
    public static QuotaEntity? Of(QuotaSubject subject) =>
        (subject.Kind, subject.Name.Split('/')) switch
        {
            (QuotaKind.User, _) => new QuotaEntity(subject.Name, null),
            (QuotaKind.Client, _) => new QuotaEntity(null, subject.Name),
            (QuotaKind.Entity, ["users", var user]) => new QuotaEntity(Decode(user), null),
            (QuotaKind.Entity, ["clients", var client]) => new QuotaEntity(null, Decode(client)),
            (QuotaKind.Entity, ["users", var user, "clients", var client]) => new QuotaEntity(Decode(user), Decode(client)),
            _ => null,
        };

    /// <summary>Returns the entities that match a caller, in Kafka's order of precedence.</summary>
    internal static QuotaEntity[] Matching(string user, string client) =>
        [new(user, client), new(user, ""), new(user, null), new("", client), new("", ""), new("", null), new(null, client), new(null, "")];

    public QuotaSubject ToSubject() =>
        (User, Client) switch
        {
            ({ Length: > 0 } user, null) => new(QuotaKind.User, user),
            (null, { Length: > 0 } client) => new(QuotaKind.Client, client),
            (_, null) => new(QuotaKind.Entity, $"users/{Default}"),
            (null, _) => new(QuotaKind.Entity, $"clients/{Default}"),
            ({ } user, { } client) => new(QuotaKind.Entity, $"users/{Encode(user)}/clients/{Encode(client)}"),
        };

    private static string Encode(string name) => name.Length == 0 ? Default : Uri.EscapeDataString(name);

    private static string Decode(string text) => text == Default ? string.Empty : Uri.UnescapeDataString(text);
}
