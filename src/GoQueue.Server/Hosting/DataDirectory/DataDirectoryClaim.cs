using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting.DataDirectory;

/// <summary>
/// Exclusive ownership of a data directory: this process holds its lock, it belongs to this node, and its layout is supported. Its contents
/// are not touched until all three are verified. Dispose the claim last, because that lets another process use the directory.
/// </summary>
internal sealed class DataDirectoryClaim : IDisposable
{
    public const string LockName = "node.lock";
    private const string TemporaryName = DataDirectoryIdentity.FileName + ".tmp";

    private readonly IDisposable held;

    private DataDirectoryClaim(ILogDirectory directory, DataDirectoryIdentity identity, IDisposable held, OpenFiles files)
    {
        Files = files;
        Directory = directory;
        Identity = identity;
        this.held = held;
    }

    public ILogDirectory Directory { get; }

    public DataDirectoryIdentity Identity { get; }

    /// <summary>Tracks the open files in the directory.</summary>
    public OpenFiles Files { get; }

    /// <exception cref="StartupException">The directory cannot be used; the message says why and what to do.</exception>
    public static DataDirectoryClaim Take(ServerOptions options, TimeProvider time)
    {
        try
        {
            OpenFiles files = new(FileDescriptorBudget.OfThisProcess(options.Http.MaxConnections).Files);
            return Take(new PhysicalLogDirectory(options.DataDirectory, files), options.NodeId, UnixMillis.From(time), files);
        }
        catch (UnauthorizedAccessException failure)
        {
            throw Refused(
                $"the data directory {options.DataDirectory} cannot be used: {failure.Message} It must be owned by the user "
                    + "that runs the broker: 10001 in the container image (chown -R).",
                failure
            );
        }
        catch (IOException failure)
        {
            throw Refused($"the data directory {options.DataDirectory} cannot be used: {failure.Message}", failure);
        }
    }

    /// <exception cref="StartupException">The directory cannot be used; the message says why and what to do.</exception>
    public static DataDirectoryClaim Take(ILogDirectory directory, NodeId node, UnixMillis now, OpenFiles? files = null)
    {
        IDisposable held;
        try
        {
            held = directory.Lock(LockName);
        }
        catch (DirectoryInUseException inUse)
        {
            throw Refused(
                $"{inUse.Message}. Only one node can use a data directory at a time: stop the other node, or set --data to "
                    + "another directory.",
                inUse
            );
        }

        try
        {
            return new DataDirectoryClaim(directory, ReadOrMake(directory, node, now), held, files ?? OpenFiles.Unlimited);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    public void Dispose() => held.Dispose();

    public static SpareCopy SpareOf(ILogDirectory directory) =>
        new(directory, DataDirectoryIdentity.FileName, static bytes => DataDirectoryIdentity.TryDecode(bytes, out _, out _));

    private static bool HasIdentity(ILogDirectory directory) => directory.Exists(SpareOf(directory).Choose());

    private static DataDirectoryIdentity ReadOrMake(ILogDirectory directory, NodeId node, UnixMillis now)
    {
        if (!HasIdentity(directory))
        {
            return Make(directory, node, now);
        }

        DataDirectoryIdentity identity = Read(directory);
        if (identity.LayoutVersion > DataDirectoryIdentity.CurrentLayout)
        {
            throw Refused(
                $"{directory.Path} has data layout {identity.LayoutVersion} and this program supports up to "
                    + $"{DataDirectoryIdentity.CurrentLayout}: it was written by a newer version. Start that version, or set --data to "
                    + "another directory."
            );
        }

        if (identity.Node != node)
        {
            throw Refused(
                $"{directory.Path} belongs to node '{identity.Node}', but this node is '{node}'. Pass --node-id {identity.Node}, or "
                    + "set --data to another directory."
            );
        }

        return identity;
    }

    /// <exception cref="StartupException">The identity file is unreadable.</exception>
    public static DataDirectoryIdentity Read(ILogDirectory directory)
    {
        using ILogFile file = directory.Open(SpareOf(directory).Choose(), writable: false);
        byte[] bytes = new byte[(int)Math.Min(file.Length, DataDirectoryIdentity.MaxSize + 1)];
        int read = file.Read(0, bytes);
        return DataDirectoryIdentity.TryDecode(bytes.AsSpan(0, read), out DataDirectoryIdentity? identity, out string? problem)
            ? identity
            : throw Refused(
                $"{directory.Path}/{DataDirectoryIdentity.FileName} cannot be read: {problem}. Nothing was changed. Restore the file "
                    + "from a copy, or set --data to another directory."
            );
    }

    /// <summary>Creates the identity at first start. Rejects a directory that has data but no identity.</summary>
    private static DataDirectoryIdentity Make(ILogDirectory directory, NodeId node, UnixMillis now)
    {
        // A service account's home may be the data directory, and StartupProfile writes to ~/.cache.
        // `goqueue data set-aside` keeps the former contents on the same volume.
        string[] strangers =
        [
            .. directory
                .List()
                .Select(entry => entry.Name)
                .Where(static name => name is not (LockName or TemporaryName or "lost+found" or ".cache" or "set-aside")),
        ];
        if (strangers.Length > 0)
        {
            throw Refused(
                $"{directory.Path} is not empty "
                    + $"('{strangers[0]}'{(strangers.Length > 1 ? $" and {strangers.Length - 1} more" : string.Empty)}) and has no "
                    + $"{DataDirectoryIdentity.FileName}: it is not a data directory of a node. Set --data to an empty or new directory."
            );
        }

        DataDirectoryIdentity identity = new(DataDirectoryIdentity.CurrentLayout, node, Guid.NewGuid(), now);
        directory.Delete(TemporaryName); // left over if an earlier attempt crashed
        using (ILogFile file = directory.Create(TemporaryName))
        {
            file.Write(0, identity.Encode());
            file.Flush();
        }

        directory.Rename(TemporaryName, DataDirectoryIdentity.FileName);
        directory.Sync();
        return identity;
    }

    private static StartupException Refused(string message, Exception? inner = null) => new(ExitCodes.DataDirectoryRefused, message, inner);
}
