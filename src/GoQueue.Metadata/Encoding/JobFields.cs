using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Jobs;

namespace GoQueue.Metadata.Encoding;

/// <summary>Jobs in commands and snapshots (docs/internals/formats/metadata-commands.md, metadata-snapshot.md).</summary>
internal static class JobFields
{
    private const int SmallestJob = 8 + 8 + 1 + 4 + 1;

    public static void WriteJob(this IBufferWriter<byte> to, long id, long version, bool isActive, string document)
    {
        to.WriteInt64(id);
        to.WriteInt64(version);
        to.WriteBoolean(isActive);
        to.WriteText(document);
    }

    /// <summary>A negative id stands for a new job, and names the job that it evicts.</summary>
    public static AlterJobCommand ReadJobCommand(this ref FieldReader from)
    {
        AlterJobCommand job = from.ReadJob();
        return job.Id < 0 ? job with { Id = 0, Evicts = -job.Id } : job;
    }

    private static AlterJobCommand ReadJob(this ref FieldReader from) =>
        new(from.ReadInt64(), from.ReadInt64(), from.ReadBoolean(), from.ReadText(JobImage.MaxDocument));

    public static void WriteJobs(this IBufferWriter<byte> to, ImmutableSortedDictionary<long, JobImage> jobs)
    {
        to.WriteInt32(jobs.Count);
        foreach (JobImage job in jobs.Values)
        {
            to.WriteJob(job.Id, job.Version, job.IsActive, job.Document);
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static ImmutableSortedDictionary<long, JobImage>? ReadJobs(this ref FieldReader from)
    {
        ImmutableSortedDictionary<long, JobImage>.Builder jobs = ImmutableSortedDictionary.CreateBuilder<long, JobImage>();
        long last = 0;
        for (int left = from.ReadCount(SmallestJob, JobImage.MaxCount); left > 0; left--)
        {
            AlterJobCommand job = from.ReadJob();
            if (from.IsBroken || job.Validate() is not null || job.Id <= last)
            {
                return null;
            }

            jobs.Add(job.Id, new JobImage(job.Id, job.ExpectedVersion, job.IsActive, job.Document));
            last = job.Id;
        }

        return from.IsBroken ? null : jobs.ToImmutable();
    }
}
