using System.IO.Compression;
using System.Security.Cryptography;
using Google.Protobuf;
using GoQueue.Cli.Backups;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Snapshots;

/// <summary>Transfers one partition of a native snapshot. Its file has two gzip members: the group state, and the log.</summary>
internal sealed class PartitionFile(GoQueueBackups backups, string topicDirectory, int partition, TimeProvider time)
{
    private const int MaxConcurrent = 4;
    private const int UploadBytes = 1 << 20;

    private readonly string path = Path.Combine(topicDirectory, $"{partition}.log.gz");
    private long groupBytes;

    public int Partition => partition;

    /// <summary>The groups whose state has been downloaded.</summary>
    public List<string> Groups { get; } = [];

    public (long Messages, long Delayed, long Schedules) Counts { get; private set; }

    public string Sha256 { get; private set; } = string.Empty;

    public static Task ForEachAsync(
        IEnumerable<PartitionFile> files,
        Func<PartitionFile, CancellationToken, Task> work,
        CancellationToken cancel
    ) =>
        Parallel.ForEachAsync(
            files,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrent, CancellationToken = cancel },
            (file, token) => new ValueTask(work(file, token))
        );

    public async Task DownloadGroupsAsync(string topicId, CancellationToken cancel) =>
        groupBytes = await DownloadAsync(
            new BackupsExportPartitionRequest
            {
                TopicId = topicId,
                Partition = partition,
                Groups = true,
            },
            cancel
        );

    public async Task DownloadLogAsync(string topicId, CancellationToken cancel)
    {
        await SnapshotRetries.TransferAsync(() =>
            DownloadAsync(new BackupsExportPartitionRequest { TopicId = topicId, Partition = partition }, cancel)
        );
        Sha256 = await HashAsync(cancel);
    }

    /// <exception cref="Failures.CommandFailure">The file is missing or corrupt.</exception>
    public async Task VerifyAsync(string sha256, CancellationToken cancel)
    {
        if (!File.Exists(path) || await HashAsync(cancel) != sha256)
        {
            throw MessageFile.Damaged(
                path,
                File.Exists(path) ? $"its checksum differs from the one in {SnapshotManifest.FileName}" : "the file is missing",
                null
            );
        }
    }

    /// <summary>Uploads the bytes that the replicas do not have yet.</summary>
    public Task UploadAsync(BackupsOpenPartitionRequest open, CancellationToken cancel) =>
        SnapshotRetries.TransferAsync(async () =>
        {
            long uploaded = (await SnapshotRetries.CallAsync(backups.OpenPartitionAsync, open, time, cancel)).Position;
            await using FileStream file = File.OpenRead(path);
            await using GZipStream content = new(file, CompressionMode.Decompress);
            byte[] buffer = GC.AllocateUninitializedArray<byte>(UploadBytes);
            long position = 0;
            while (uploaded >= 0)
            {
                int length = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancel);
                if (length == 0)
                {
                    throw MessageFile.Damaged(path, "it ends before the end of the log", null);
                }

                if (position + length > uploaded)
                {
                    BackupsImportPartitionRequest request = new()
                    {
                        Target = open.Target,
                        Position = position,
                        Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, length)),
                    };
                    uploaded = (await SnapshotRetries.CallAsync(backups.ImportPartitionAsync, request, time, cancel)).Position;
                }

                position += length;
            }
        });

    /// <summary>Replaces everything after the group state, and returns the new length of the file.</summary>
    private async Task<long> DownloadAsync(BackupsExportPartitionRequest request, CancellationToken cancel)
    {
        await using FileStream file = PrivateFiles.OpenWrite(path, FileMode.OpenOrCreate);
        file.SetLength(groupBytes);
        file.Position = groupBytes;
        Counts = default;
        await using (GZipStream content = new(file, CompressionLevel.Fastest, leaveOpen: true))
        {
            do
            {
                BackupsExportPartitionResponse chunk = await SnapshotRetries.CallAsync(backups.ExportPartitionAsync, request, time, cancel);
                await content.WriteAsync(chunk.Data.Memory, cancel);
                Groups.AddRange(chunk.Groups);
                Counts = (Counts.Messages + chunk.Messages, Counts.Delayed + chunk.DelayedMessages, Counts.Schedules + chunk.Schedules);
                request.PageToken = chunk.NextPageToken;
            } while (!request.PageToken.IsEmpty);
        }

        file.Flush(flushToDisk: !request.Groups);
        return file.Length;
    }

    private async Task<string> HashAsync(CancellationToken cancel)
    {
        await using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 64 << 10);
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancel));
    }
}
