using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Tests;

public sealed class KafkaSecurityFormatTests
{
    private static readonly AccessRule Acl = new()
    {
        Subject = AccessSubject.Everyone,
        IsDenied = true,
        Actions = AccessActions.Alter,
        KafkaOperation = AclOperation.AlterConfigs,
        Resource = ResourceKind.Topic,
        Name = "t",
        Host = "::1",
    };

    private static readonly AccessKey Key = Sample.Key("AAAAAAAAAAAA", "ada") with
    {
        Salt = [],
        Hash = [],
        Password = new(false, 4096, [7], new byte[32], new byte[32]),
    };

    private static readonly MetadataCommand[] Commands =
    [
        new AlterAccessCommand([new AccessChange.AddRule(Acl)], MayLeaveNoAdmin: false),
        new AlterAccessCommand([new AccessChange.AddKey(Key)], MayLeaveNoAdmin: false),
        new AlterTenantCommand(
            new TenantChange.SetQuota(new QuotaEntity("a/b", "").ToSubject(), Quota.None.With(QuotaResource.ReadRate, 5))
        ),
        new AlterSettingsCommand(null, [new("kafka-config.num.io.threads", "2")]),
    ];

    [Fact]
    public void The_commands_need_level_two_and_have_the_documented_bytes()
    {
        Assert.All(Commands, static command => Assert.Equal(FormatLevel.Two, CommandLevel.Of(command)));
        Assert.EndsWith(
            "0300100200017400000000000B000000033A3A31",
            Convert.ToHexString(Sample.Encoded(Commands[0])),
            StringComparison.Ordinal
        );
        Assert.Contains("0000001000000000010700000020", Convert.ToHexString(Sample.Encoded(Commands[1])), StringComparison.Ordinal);
    }

    [Fact]
    public void The_entries_survive_the_log_and_a_snapshot()
    {
        MetadataState state = Sample.StateAfter([
            .. Commands.Select(static command => MetadataCommandCodec.Decode(Sample.Encoded(command)).Value),
        ]);
        MetadataImage image = MetadataState.ReadSnapshot(state.Snapshot()).Value.Image;

        Assert.Equal(Acl with { Id = 1 }, Assert.Single(image.Access.Rules));
        Assert.Equivalent(Key.Password, Assert.Single(image.Access.Keys).Password);
        Assert.Equal(new QuotaEntity("a/b", ""), QuotaEntity.Of(Assert.Single(image.Quotas.All).Key));
    }
}
