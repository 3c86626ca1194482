using System.Text.Json.Serialization.Metadata;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Transactions;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Transactions;

/// <summary>The REST adapters of the transaction calls.</summary>
internal sealed class TransactionEndpoints(
    RestContext rest,
    BrokerPorts broker,
    SettleEndpoints settling,
    TransactionService transactions,
    ProducerService producers,
    GroupMapping groups
)
{
    public async Task BeginAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.BeginBody) is { } body)
        {
            Result<TransactionImage> begun = await transactions.BeginAsync(
                body.TransactionalId,
                TimeOf(body.TimeoutMs),
                isOpened: true,
                context,
                context.RequestAborted
            );
            await JsonReply.RespondAsync(context, begun, Named);
        }
    }

    /// <summary>Returns only the identifying fields, so that scripts can extend the response and send it as a request body.</summary>
    private static V1.Transaction Named(TransactionImage begun) =>
        new()
        {
            TransactionalId = begun.Name,
            ProducerId = begun.ProducerId.Value,
            Epoch = begun.Epoch,
        };

    public Task CommitAsync(HttpContext context) => EndAsync(context, isCommit: true);

    public Task AbortAsync(HttpContext context) => EndAsync(context, isCommit: false);

    public Task AckAsync(HttpContext context) =>
        SettleAsync(context, TransactionJson.Strict.TransactionAckBody, static (body, receipts) =>
            new SettleRequest(body.Group, Settlement.Acknowledge, receipts) { Result = body.Result }
        );

    public Task NackAsync(HttpContext context) =>
        SettleAsync(context, TransactionJson.Strict.TransactionNackBody, static (body, receipts) =>
            new SettleRequest(body.Group, Settlement.Return, receipts, TimeOf(body.DelayMs), body.Reason)
        );

    public Task RejectAsync(HttpContext context) =>
        SettleAsync(context, TransactionJson.Strict.TransactionRejectBody, static (body, receipts) =>
            new SettleRequest(body.Group, Settlement.Reject, receipts, Reason: body.Reason)
        );

    public async Task OffsetsAsync(HttpContext context)
    {
        if (
            await rest.ReadAsync(context, TransactionJson.Strict.TransactionOffsetsBody) is not { } body
            || !await EnterAsync(context, body)
        )
        {
            return;
        }

        if (body.Member is null != body.MemberEpoch is null)
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, "member and memberEpoch must be specified together");
            return;
        }

        if (
            !groups
                .Positions(body.Offsets.Select(static one => (one.Topic, one.TopicId, one.Partition, one.Offset)))
                .TryGet(out IReadOnlyList<CommittedPosition>? positions, out Error error)
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        MemberIdentity? member = body.Member is { } id ? new MemberIdentity(id, body.MemberEpoch!.Value) : null;
        error = await GroupAccess.AuthorizeMemberAsync(context, body.Group, body.Member, MemberUse.Act)
            ?? await broker.Api.Groups.CommitAsync(
                new CommitRequest(body.Group, member, positions) { Transaction = body.ToReference().Producer },
                context.RequestAborted
            );
        await JsonReply.RespondAsync(
            context,
            error.Code == ErrorCode.None ? new V1.GroupsCommitResponse() : error,
            static (V1.GroupsCommitResponse done) => done
        );
    }

    /// <summary>A body without a partition names all partitions of the topic.</summary>
    public Result<V1.TransactionsAddPartitionsRequest> ReadPartitions(AddPartitionBody body)
    {
        IEnumerable<int> indexes = body.Partition is { } only
            ? [only]
            : Enumerable.Range(0, rest.Topics.Describe(body.Topic).OrThrowRpc().Partitions.Count);
        return new V1.TransactionsAddPartitionsRequest
        {
            Transaction = new V1.Transaction
            {
                TransactionalId = body.TransactionalId,
                ProducerId = body.ProducerId,
                Epoch = body.Epoch,
            },
            Partitions = { indexes.Select(index => new V1.TransactionPartition { Topic = body.Topic, Partition = index }) },
        };
    }

    public static void ReadEpoch(V1.TransactionsCancelRequest request, QueryReader query)
    {
        if (query.Has("epoch"))
        {
            request.Epoch = query.Number("epoch", 0, 0, short.MaxValue);
        }
    }

    public async Task InitProducerAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.InitProducerBody) is not { } body)
        {
            return;
        }

        if (body.TransactionalId is { } id)
        {
            Result<TransactionImage> begun = await transactions.BeginAsync(
                id,
                TimeOf(body.TimeoutMs),
                isOpened: false,
                context,
                context.RequestAborted
            );
            await JsonReply.RespondAsync(context, begun, Named);
            return;
        }

        await JsonReply.RespondAsync(context, await producers.InitAsync(context, context.RequestAborted), static response => response);
    }

    /// <summary>Commits or aborts a transaction. The response echoes the request, so a retry gets the same response.</summary>
    private async Task EndAsync(HttpContext context, bool isCommit)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.TransactionBody) is not { } body)
        {
            return;
        }

        await transactions.EndAsync(body.ToReference(), isCommit, context.RequestAborted);
        string id = context.ToExternal(body.TransactionalId);
        await JsonReply.SendAsync(context, StatusCodes.Status200OK, (Id: id, Body: body, IsCommit: isCommit), static (json, in response) =>
        {
            json.WriteStartObject();
            json.WriteString("transactionalId"u8, response.Id);
            json.WriteNumber("producerId"u8, response.Body.ProducerId);
            json.WriteNumber("epoch"u8, response.Body.Epoch);
            json.WriteString("state"u8, response.IsCommit ? "committed"u8 : "aborted"u8);
            json.WriteEndObject();
        });
    }

    private async Task SettleAsync<T>(HttpContext context, JsonTypeInfo<T> type, Func<T, IReadOnlyList<Receipt?>, SettleRequest> toRequest)
        where T : TransactionReceiptsBody
    {
        if (await rest.ReadAsync(context, type) is { } body && await EnterAsync(context, body))
        {
            await settling.SettleAsync(context, body.Receipts, receipts =>
                toRequest(body, receipts) with
                {
                    Transaction = body.ToReference().Producer,
                }
            );
        }
    }

    /// <summary>Validates the transaction. Returns false if an error response was sent.</summary>
    private async ValueTask<bool> EnterAsync(HttpContext context, TransactionBody body)
    {
        Error error = await broker.Api.Transactions.CheckAsync(body.ToReference(), context.RequestAborted);
        if (error.Code != ErrorCode.None)
        {
            await Problem.WriteAsync(context, error);
        }

        return error.Code == ErrorCode.None;
    }

    private static TimeSpan? TimeOf(int? millis) => millis is { } known ? TimeSpan.FromMilliseconds(known) : null;
}
