using System.Security.Cryptography;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;

namespace GoQueue.Kafka.Security;

/// <summary>Manages SCRAM passwords (KIP-554). Each is stored as a key without roles in the default tenant.</summary>
internal sealed class ScramApi(IKafkaBroker broker, IKafkaClient client)
{
    private const byte Sha256 = 1;
    private const byte Sha512 = 2;

    public async ValueTask DescribeAsync(
        DescribeUserScramCredentialsRequest request,
        ResponseWriter to,
        CancellationToken cancellationToken
    )
    {
        AdminOutcome access = await SecurityRequests.BeginAsync(broker, client, AclOperation.Describe, cancellationToken);
        ILookup<string, ScramPassword> passwords = broker
            .Image.Access.Keys.Where(static key => key.Password is not null)
            .ToLookup(static key => key.User, static key => key.Password!);
        IEnumerable<string> users =
            !access.IsOk ? []
            : request.Users is { Length: > 0 } named ? named.Select(static user => user.Name)
            : passwords.Select(static user => user.Key);
        new DescribeUserScramCredentialsResponse
        {
            Error = access.Error,
            Why = access.Message,
            Users = [.. users.CountBy(static user => user).Select(user => Describe(user.Key, user.Value, [.. passwords[user.Key]]))],
        }.Write(to);
    }

    public async ValueTask AlterAsync(
        AlterUserScramCredentialsRequest request,
        ResponseWriter to,
        UnixMillis now,
        CancellationToken cancellationToken
    )
    {
        AdminOutcome access = await SecurityRequests.BeginAsync(broker, client, AclOperation.Alter, cancellationToken);
        IEnumerable<Change> changes = request
            .Deletions.Select(static one => new Change(one.Name, one.Mechanism, null))
            .Concat(request.Upsertions.Select(static one => new Change(one.Name, one.Mechanism, one)));
        List<AlterUserScramCredentialsResponse.User> results = [];
        foreach (IGrouping<string, Change> user in changes.GroupBy(static change => change.User))
        {
            AdminOutcome outcome =
                !access.IsOk ? access
                : user.Skip(1).Any() ? new(KafkaError.DuplicateResource, "a request can change only one credential of a user")
                : await ApplyAsync(user.First(), now, cancellationToken);
            results.Add(
                new()
                {
                    Name = user.Key,
                    Error = outcome.Error,
                    Why = outcome.Message,
                }
            );
        }

        new AlterUserScramCredentialsResponse { Users = [.. results] }.Write(to);
    }

    private static DescribeUserScramCredentialsResponse.User Describe(string user, int timesRequested, ScramPassword[] passwords)
    {
        AdminOutcome outcome =
            timesRequested > 1 ? new(KafkaError.DuplicateResource, "the request names the user more than once")
            : passwords.Length == 0 ? new(KafkaError.ResourceNotFound, "the user has no SCRAM password")
            : default;
        IEnumerable<DescribeUserScramCredentialsResponse.Credential> credentials = passwords
            .OrderBy(static password => password.IsSha512)
            .Select(static password => new DescribeUserScramCredentialsResponse.Credential
            {
                Mechanism = password.IsSha512 ? Sha512 : Sha256,
                Iterations = password.Iterations,
            });
        return new()
        {
            Name = user,
            Error = outcome.Error,
            Why = outcome.Message,
            Credentials = outcome.IsOk ? [.. credentials] : [],
        };
    }

    private async ValueTask<AdminOutcome> ApplyAsync(Change change, UnixMillis now, CancellationToken cancellationToken)
    {
        if (Validate(change) is { IsOk: false } invalid)
        {
            return invalid;
        }

        bool isSha512 = change.Mechanism == Sha512;
        AccessKey[] keys = [.. broker.Image.Access.Keys.Where(key => key.User == change.User)];
        AccessKey[] old = Array.FindAll(keys, key => key.Password?.IsSha512 == isSha512);
        bool exists = old.Length > 0;

        // A SCRAM login names no tenant and gets one salt, so the password would lock out the API keys of a namesake.
        // A name with a tenant's prefix could never log in.
        bool isReserved =
            broker.Image.Tenants.OwnerOf(change.User) != AccessKey.DefaultTenant
            || (!exists && Array.Exists(keys, static key => key.Tenant != AccessKey.DefaultTenant && key.Certificate.Length == 0));
        if (isReserved && change.Upsertion is not null)
        {
            return new(KafkaError.UnacceptableCredential, "the user name is not available for a password; choose another name");
        }

        string id =
            change.Upsertion is null && exists
                ? old[0].Id
                : ScramPassword.KeyIdOf(
                    change.User,
                    isSha512,
                    isDelegated: !client.IsAdmin && broker.Image.Level >= FeatureLevel.DelegatedPasswords
                );
        List<AccessChange> changes = [.. old.Select(static key => new AccessChange.RemoveKey(key.Id))];
        if (change.Upsertion is { } upsertion)
        {
            changes.Add(
                new AccessChange.AddKey(
                    new AccessKey
                    {
                        Id = id,
                        User = change.User,
                        Roles = [],
                        Created = now,
                        Salt = [],
                        Hash = [],
                        Password = VerifierOf(upsertion),
                    }
                )
            );
        }
        else if (!exists)
        {
            return new(KafkaError.ResourceNotFound, "the user has no password for this mechanism");
        }

        Result<AccessRegistry> applied = await broker.Cluster.AlterAccessAsync(new(changes, MayLeaveNoAdmin: false), cancellationToken);
        if (applied.IsOk)
        {
            client.AuditChange($"{(change.Upsertion is null ? "deleted" : "set")} SCRAM password {id} of user {change.User}");
        }

        return AdminOutcome.Of(applied.Error);
    }

    private AdminOutcome Validate(Change change)
    {
        string? fault = AccessSubject.CheckName(change.User)
            ?? change.Upsertion switch
            {
                { Iterations: < ScramPassword.MinIterations or > ScramPassword.MaxIterations } =>
                    $"the iterations must be {ScramPassword.MinIterations} to {ScramPassword.MaxIterations}",
                { Salt.Length: 0 or > ScramPassword.MaxSaltLength } => $"the salt must have 1 to {ScramPassword.MaxSaltLength} bytes",
                { SaltedPassword.Length: 0 } => "the salted password is empty",
                _ => null,
            };
        if (change.Mechanism is not (Sha256 or Sha512))
        {
            return new(KafkaError.UnsupportedSaslMechanism, "the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
        }

        // A password would give the client the roles that ACLs grant to the user.
        bool isEscalation =
            !client.IsAdmin && broker.Image.Access.Rules.Any(rule => rule.GrantedRole is not null && rule.Subject.Name == change.User);
        return fault is not null ? new(KafkaError.UnacceptableCredential, fault)
            : isEscalation ? AdminOutcome.NeedsAdmin
            : default;
    }

    private static ScramPassword VerifierOf(AlterUserScramCredentialsRequest.Upsertion upsertion)
    {
        HashAlgorithmName hash = upsertion.Mechanism == Sha512 ? HashAlgorithmName.SHA512 : HashAlgorithmName.SHA256;
        byte[] clientKey = CryptographicOperations.HmacData(hash, upsertion.SaltedPassword, "Client Key"u8);
        byte[] serverKey = CryptographicOperations.HmacData(hash, upsertion.SaltedPassword, "Server Key"u8);
        return new(
            upsertion.Mechanism == Sha512,
            upsertion.Iterations,
            upsertion.Salt,
            CryptographicOperations.HashData(hash, clientKey),
            serverKey
        );
    }

    /// <param name="Upsertion">Null for a deletion.</param>
    private sealed record Change(string User, byte Mechanism, AlterUserScramCredentialsRequest.Upsertion? Upsertion);
}
