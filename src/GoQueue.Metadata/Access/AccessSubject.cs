namespace GoQueue.Metadata.Access;

/// <summary>The principal of an ACL: a user, a role or everyone.</summary>
/// <param name="Name">Empty for everyone.</param>
public readonly record struct AccessSubject(SubjectKind Kind, string Name)
{
    public const int MaxLength = 249;

    /// <summary>The user name of an unauthenticated client in Kafka ACLs and quotas.</summary>
    public const string AnonymousUser = "ANONYMOUS";

    public static readonly AccessSubject Everyone = new(SubjectKind.Everyone, string.Empty);

    public static AccessSubject User(string name) => new(SubjectKind.User, name);

    public static AccessSubject Role(string name) => new(SubjectKind.Role, name);

    /// <summary>
    /// Returns null for a valid user or role name, or else the reason. A name has 1 to 249 characters, no control characters and no leading
    /// or trailing spaces.
    /// </summary>
    public static string? CheckName(string? name) =>
        name switch
        {
            null or "" => "the name is empty",
            { Length: > MaxLength } => $"the name has {name.Length} characters, at most {MaxLength} are allowed",
            _ when char.IsWhiteSpace(name[0]) || char.IsWhiteSpace(name[^1]) => "the name begins or ends with a space",
            _ when name.Any(static c => char.IsControl(c) || char.IsSurrogate(c) || c is '\u2028' or '\u2029') =>
                "the name contains a non-printable character",
            _ => null,
        };

    public bool IsValid => Kind == SubjectKind.Everyone ? Name.Length == 0 : Enum.IsDefined(Kind) && CheckName(Name) is null;

    /// <summary>Formats the principal for the CLI and for logs.</summary>
    public override string ToString() =>
        Kind switch
        {
            SubjectKind.User => $"user {Name}",
            SubjectKind.Role => $"role {Name}",
            _ => "everyone",
        };
}

/// <summary>The type of a principal. The numbers are part of the stored format.</summary>
public enum SubjectKind : byte
{
    Everyone = 0,
    User = 1,
    Role = 2,
}
