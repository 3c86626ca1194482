using System.Buffers;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Jobs;

/// <summary>A request to describe or change single jobs in one partition. It names them by offsets or by message ids.</summary>
internal sealed record JobOperation(
    GroupId Group,
    JobCommand Command,
    bool IsDryRun,
    IReadOnlyList<Offset> Offsets,
    IReadOnlyList<IdHash> Ids
)
{
    public static JobOperation? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupId group = new(from.ReadGuid());
        JobCommand command = new(
            (JobAction)from.ReadByte(),
            (JobState)from.ReadByte(),
            from.ReadOptional() ?? string.Empty,
            from.ReadOptional()
        );
        bool isDryRun = from.ReadBoolean();
        Offset[] offsets = new Offset[from.ReadCount(sizeof(long), JobSelection.MaxPage)];
        for (int i = 0; i < offsets.Length; i++)
        {
            offsets[i] = new Offset(from.ReadNumber());
        }

        IdHash[] ids = new IdHash[from.ReadCount(sizeof(long), JobSelection.MaxPage)];
        for (int i = 0; i < ids.Length; i++)
        {
            ids[i] = new IdHash(from.ReadUInt32(), from.ReadInt64());
        }

        bool isValid = from.IsAtEnd && Enum.IsDefined(command.Action) && command.Reason is not null && !ids.Contains(IdHash.OfNext);
        return isValid ? new JobOperation(group, command, isDryRun, offsets, ids) : null;
    }

    /// <param name="results">Each with the index of its offset or id in the request. An unknown id has no result.</param>
    public static OperationReply Reply(IReadOnlyList<(int Index, JobResult Result)> results)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(results.Count);
        foreach ((int index, JobResult result) in results)
        {
            to.WriteInt32(index);
            to.WriteJob(result.Job);
            to.WriteBoolean(result.IsChanged);
            to.WriteOptional(result.Detail);
        }

        return OperationReply.Of(to.WrittenMemory);
    }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(256);
        to.WriteGuid(Group.Value);
        to.WriteByte((byte)Command.Action);
        to.WriteByte((byte)Command.Expected);
        to.WriteOptional(Command.GroupName);
        to.WriteOptional(Command.Reason);
        to.WriteBoolean(IsDryRun);
        to.WriteInt32(Offsets.Count);
        foreach (Offset offset in Offsets)
        {
            to.WriteInt64(offset.Value);
        }

        to.WriteInt32(Ids.Count);
        foreach (IdHash id in Ids)
        {
            to.WriteUInt32(id.High);
            to.WriteInt64(id.Low);
        }

        return new PartitionOperation(OperationKind.ChangeJobs, to.WrittenMemory) { IsIdempotent = true, WaitsForOpening = true };
    }

    /// <summary>Returns null if the response is malformed.</summary>
    public (int Index, JobResult Result)[]? ReadReply(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        int count = Offsets.Count + Ids.Count;
        (int Index, JobResult Result)[] results = new (int, JobResult)[from.ReadCount(1, count)];
        for (int i = 0; i < results.Length; i++)
        {
            results[i] = (from.ReadInt32(), new JobResult(from.ReadJob(), from.ReadBoolean(), from.ReadOptional()));
        }

        return from.IsAtEnd && results.All(one => (uint)one.Index < count) ? results : null;
    }
}
