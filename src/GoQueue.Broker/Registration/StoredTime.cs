using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Registration;

/// <summary>
/// The agreed time in the file of the disk probe. No log has an append that is more than a margin later, so the time also dates the
/// segments that a crash has left open. Zero promises nothing. Thread-safe.
/// </summary>
internal sealed class StoredTime
{
    public const string FileName = "disk-probe";

    /// <summary>Several intervals of the probe, so that an append rarely has to write the file.</summary>
    public const long MarginMillis = 5000;

    private readonly Lock gate = new();
    private ILogDirectory? data;
    private long stored;
    private long covered; // the last append that had to write the file

    /// <summary>An upper bound of the times of all appends; null if there is none.</summary>
    public UnixMillis? AppendLimit => Volatile.Read(ref stored) is > 0 and long time ? new UnixMillis(time + MarginMillis) : null;

    /// <summary>Writes and fsyncs a time and its complement.</summary>
    public static void Write(ILogDirectory directory, long time)
    {
        using ILogFile file = directory.Exists(FileName) ? directory.Open(FileName, writable: true) : directory.Create(FileName);
        Span<byte> bytes = stackalloc byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, time);
        BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(long)..], ~time);
        file.Write(0, bytes);
        file.Flush();
    }

    /// <summary>Returns the time that the previous process stored. Call this method before any log is opened.</summary>
    public UnixMillis Load(ILogDirectory directory)
    {
        data = directory;
        try
        {
            using ILogFile? file = directory.Exists(FileName) ? directory.Open(FileName, writable: false) : null;
            Span<byte> bytes = stackalloc byte[2 * sizeof(long)];
            long time = file?.Read(0, bytes) == bytes.Length ? BinaryPrimitives.ReadInt64BigEndian(bytes) : 0;
            stored = time > 0 && ~time == BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..]) ? time : 0;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            stored = 0; // The first probe reports the disk.
        }

        return new UnixMillis(stored);
    }

    /// <summary>Rewrites the file for a probe. A probe that was delayed does not undo <see cref="Cover"/>.</summary>
    /// <param name="agreed">Null keeps the stored time.</param>
    public void Renew(ILogDirectory directory, UnixMillis? agreed)
    {
        lock (gate)
        {
            Store(directory, agreed is { } time ? Math.Max(time.Value, covered) : stored);
        }
    }

    /// <summary>Precedes an append. Writes the file only if the probe has not run lately, as after a start or a pause.</summary>
    /// <param name="isAgreed">False erases the stored time, because an unverified time must not decide between clocks.</param>
    public void Cover(UnixMillis now, bool isAgreed)
    {
        if (now > AppendLimit && data is not null)
        {
            lock (gate)
            {
                if (now > AppendLimit)
                {
                    covered = isAgreed ? now.Value : 0;
                    TryStore(data, covered);
                }
            }
        }
    }

    /// <summary>A failure of this file must not stop the partitions, which can be on another volume.</summary>
    private void TryStore(ILogDirectory directory, long time)
    {
        try
        {
            Store(directory, time);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Volatile.Write(ref stored, 0); // The probe reports the disk, and retries.
        }
    }

    private void Store(ILogDirectory directory, long time)
    {
        Write(directory, time);
        Volatile.Write(ref stored, time);
    }
}
