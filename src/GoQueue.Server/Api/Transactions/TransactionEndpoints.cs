using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Transactions;

/// <summary>Everything below <c>/v1/transactions</c> but publishing, and the producers that go with it. Each translates and calls the broker.</summary>
internal sealed class TransactionEndpoints(RestContext rest, BrokerPorts broker, SettleEndpoints settling, TransactionMapping mapping, GroupMapping groups)
{
    public async Task BeginAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.BeginBody) is { } body)
        {
            BeginRequest begin = new(body.TransactionalId, TimeOf(body.TimeoutMs), GroupMapping.HostOf(context)) { Creator = context.Caller().Creator };
            await JsonReply.AnswerAsync(context, await broker.Transactions.BeginAsync(begin, context.RequestAborted), Named);
        }
    }

    /// <summary>Only what names the transaction, so that scripts can send the answer back as it is with what they add.</summary>
    private static V1.Transaction Named(TransactionImage begun) => new() { TransactionalId = begun.Name, ProducerId = begun.ProducerId.Value, Epoch = begun.Epoch };

    public Task CommitAsync(HttpContext context) => EndAsync(context, isCommit: true);

    public Task AbortAsync(HttpContext context) => EndAsync(context, isCommit: false);

    public Task AckAsync(HttpContext context) =>
        SettleAsync(context, TransactionJson.Strict.TransactionAckBody, static (body, receipts) => new SettleRequest(body.Group, Settlement.Acknowledge, receipts));

    public Task NackAsync(HttpContext context) =>
        SettleAsync(context, TransactionJson.Strict.TransactionNackBody, static (body, receipts) => new SettleRequest(body.Group, Settlement.Return, receipts, TimeOf(body.DelayMs), body.Reason));

    public Task RejectAsync(HttpContext context) =>
        SettleAsync(context, TransactionJson.Strict.TransactionRejectBody, static (body, receipts) => new SettleRequest(body.Group, Settlement.Reject, receipts, Reason: body.Reason));

    public async Task OffsetsAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.TransactionOffsetsBody) is not { } body || !await EnterAsync(context, body))
        {
            return;
        }

        if (body.Member is null != body.MemberEpoch is null)
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, "member and memberEpoch must be specified together");
            return;
        }

        if (!groups.Positions(body.Offsets.Select(static one => (one.Topic, one.TopicId, one.Partition, one.Offset))).TryGet(out IReadOnlyList<CommittedPosition>? positions, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        MemberIdentity? member = body.Member is { } id ? new MemberIdentity(id, body.MemberEpoch!.Value) : null;
        error = await broker.Groups.CommitAsync(new CommitRequest(body.Group, member, positions) { Transaction = body.ToReference().Producer }, context.RequestAborted);
        await JsonReply.AnswerAsync(context, error.Code == ErrorCode.None ? new V1.GroupsCommitResponse() : error, static (V1.GroupsCommitResponse done) => done);
    }

    public async Task AddPartitionAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.AddPartitionBody) is not { } body)
        {
            return;
        }

        if (!PartitionsOf(body).TryGet(out IReadOnlyList<TopicPartition>? partitions, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        error = await broker.Transactions.RegisterAsync(body.ToReference(), partitions, context.RequestAborted);
        await JsonReply.AnswerAsync(context, error.Code == ErrorCode.None ? new V1.TransactionsAddPartitionsResponse() : error, static (V1.TransactionsAddPartitionsResponse done) => done);
    }

    public async Task ListAsync(HttpContext context) => await JsonReply.AnswerAsync(context, await broker.Transactions.ListAsync(context.RequestAborted), mapping.ToWire);

    public async Task GetStatsAsync(HttpContext context) => await JsonReply.AnswerAsync(context, await broker.Transactions.ListAsync(context.RequestAborted), mapping.ToStats);

    public async Task DescribeAsync(HttpContext context) =>
        await JsonReply.AnswerAsync(context, await mapping.DescribeAsync(IdOf(context), context.RequestAborted), static answer => answer.Transaction);

    public async Task CancelAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, ["epoch", .. context.Request.Query.Keys]); // whatever else stands in the query was always ignored here
        V1.TransactionsCancelRequest request = new() { TransactionalId = IdOf(context) };
        if (query.Has("epoch"))
        {
            request.Epoch = query.Number("epoch", 0, 0, short.MaxValue);
        }

        await (query.Error is { } mistake ? Problem.WriteAsync(context, mistake) : PlannedCall.AnswerAsync(context, request, mapping.CancelAsync));
    }

    public async Task InitProducerAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.InitProducerBody) is not { } body)
        {
            return;
        }

        if (body.TransactionalId is { } id)
        {
            BeginRequest begin = new(id, TimeOf(body.TimeoutMs), GroupMapping.HostOf(context)) { IsOpened = false, Creator = context.Caller().Creator };
            await JsonReply.AnswerAsync(context, await broker.Transactions.BeginAsync(begin, context.RequestAborted), Named);
            return;
        }

        Result<ProducerIdentity> producer = await broker.InitProducerAsync(context.RequestAborted);
        await JsonReply.AnswerAsync(context, producer, static made => new V1.InitProducerResponse { ProducerId = made.Id.Value, ProducerEpoch = made.Epoch });
    }

    public async Task HeartbeatAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.ProducerHeartbeatBody) is not { } body)
        {
            return;
        }

        if (!long.TryParse((string)context.Request.RouteValues["producer"]!, NumberStyles.None, CultureInfo.InvariantCulture, out long id))
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, "the producer id in the path must be an integer of 0 or more");
            return;
        }

        ProducerIdentity producer = new(new ProducerId(id), (short)Math.Clamp(body.Epoch, -1, short.MaxValue));
        Result<TransactionImage?> heard = await mapping.HeartbeatAsync(context, producer, context.RequestAborted);
        await JsonReply.AnswerAsync(context, heard, image => TransactionService.ToWire(producer, image));
    }

    /// <summary>The answer says what was asked for, so that a repeat gets the same.</summary>
    private async Task EndAsync(HttpContext context, bool isCommit)
    {
        if (await rest.ReadAsync(context, TransactionJson.Strict.TransactionBody) is not { } body)
        {
            return;
        }

        Result<ProducerIdentity> ended = await broker.Transactions.EndAsync(body.ToReference(), isCommit, context.RequestAborted);
        if (!ended.IsOk)
        {
            await Problem.WriteAsync(context, ended.Error);
            return;
        }

        await JsonReply.SendAsync(context, StatusCodes.Status200OK, (Body: body, IsCommit: isCommit), static (json, in answer) =>
        {
            json.WriteStartObject();
            json.WriteString("transactionalId"u8, answer.Body.TransactionalId);
            json.WriteNumber("producerId"u8, answer.Body.ProducerId);
            json.WriteNumber("epoch"u8, answer.Body.Epoch);
            json.WriteString("state"u8, answer.IsCommit ? "committed"u8 : "aborted"u8);
            json.WriteEndObject();
        });
    }

    private async Task SettleAsync<T>(HttpContext context, JsonTypeInfo<T> type, Func<T, IReadOnlyList<Receipt?>, SettleRequest> toRequest)
        where T : TransactionAckBody
    {
        if (await rest.ReadAsync(context, type) is { } body && await EnterAsync(context, body))
        {
            await settling.SettleAsync(context, body.Receipts, receipts => toRequest(body, receipts) with { Transaction = body.ToReference().Producer });
        }
    }

    /// <summary>False: the problem is answered already.</summary>
    private async ValueTask<bool> EnterAsync(HttpContext context, TransactionBody body)
    {
        Error refused = await broker.Transactions.CheckAsync(body.ToReference(), context.RequestAborted);
        if (refused.Code != ErrorCode.None)
        {
            await Problem.WriteAsync(context, refused);
        }

        return refused.Code == ErrorCode.None;
    }

    private Result<IReadOnlyList<TopicPartition>> PartitionsOf(AddPartitionBody body)
    {
        if (body.Partition is { } index)
        {
            return groups.Find(body.Topic, index).TryGet(out TopicPartition one, out Error unknown) ? new[] { one } : unknown;
        }

        return rest.Topics.Describe(body.Topic).TryGet(out TopicImage? topic, out Error error)
            ? topic.Partitions.Select(partition => new TopicPartition(topic.Id, partition.Index)).ToArray()
            : error;
    }

    private static string IdOf(HttpContext context) => (string)context.Request.RouteValues["transactionalId"]!;

    private static TimeSpan? TimeOf(int? millis) => millis is { } known ? TimeSpan.FromMilliseconds(known) : null;
}
