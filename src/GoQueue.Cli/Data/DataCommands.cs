using System.CommandLine;
using System.Text.Json.Nodes;
using GoQueue.Cli.Backups;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Texts;

namespace GoQueue.Cli.Data;

/// <summary><c>goqueue data</c>: the file operations of the runbook, for containers without a shell.</summary>
internal static class DataCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("data", "List, move and copy the files in a node's data directory."),
            new CommandText("Run these commands as the user that runs the node. They replace ls, mv, tar and rm in the container image.")
        );
        Option<string?> target = OptionOf.Text("--file", "Write this new file. Default: -, for standard output.", "FILE");
        Option<string?> source = OptionOf.Text("--file", "Read this archive. Default: -, for standard input.", "FILE");
        Add(
            new Command("list", "List a directory."),
            new CommandText(string.Empty, ("goqueue data list /var/lib/goqueue partitions", "list the partition directories")),
            static (session, _, path) => ListAsync(session, path)
        );
        Add(
            new Command("set-aside", "Move files of a stopped node into the subdirectory set-aside, which the node ignores."),
            new CommandText(
                "The command prints the new path. It frees no disk space.",
                ("goqueue data set-aside /var/lib/goqueue metadata", "move a corrupt metadata log away"),
                ("goqueue data set-aside /var/lib/goqueue", "let the node start with an empty data directory")
            ),
            SetAsideAsync
        );
        Add(
            new Command("export", "Write a directory as a tar archive, or copy one file.") { target },
            new CommandText(
                "To export a directory outside set-aside, stop the node first.",
                ("goqueue data export /var/lib/goqueue > node.tar", "copy the data directory, without set-aside"),
                ("goqueue data export /var/lib/goqueue audit.jsonl", "print the audit log")
            ),
            (session, data, path) => ExportAsync(session, data, path, session.Get(target) ?? StandardStream.Name)
        );
        Add(
            new Command("import", "Create a directory of a stopped node from a tar archive.") { source },
            new CommandText(
                "The command never replaces files.",
                ("goqueue data import /var/lib/goqueue --file node.tar", "fill an empty data directory")
            ),
            async (session, data, path) =>
            {
                await using Stream archive = new InputFiles([], session.Streams.Input).Open(session.Get(source) ?? StandardStream.Name);
                await data.ImportAsync(path, archive, session.Cancel);
                session.Notices.Info($"imported {path}");
            }
        );
        Add(
            new Command("delete", "Permanently delete a directory that was set aside."),
            new CommandText(string.Empty, ("goqueue data delete /var/lib/goqueue set-aside/1", "free its disk space")),
            DeleteAsync
        );

        void Add(Command command, CommandText text, Func<Session, NodeDirectory, string, Task> run)
        {
            Argument<string> root = new("data") { Description = "The node's data directory." };
            Argument<string?> path = new("path")
            {
                Description = "A path in the data directory. Default: the whole directory.",
                Arity = ArgumentArity.ZeroOrOne,
            };
            command.Add(root);
            command.Add(path);
            tree.Add(group, command, text, async session =>
            {
                if (session.Get(root) is "" || session.Find(path) is "")
                {
                    throw CommandFailure.Usage("a path is empty", "check the variables in the command");
                }

                NodeDirectory data = new(session.Get(root));
                await run(session, data, data.Resolve(session.Find(path)));
                return ExitCode.Ok;
            });
        }
    }

    private static Task ListAsync(Session session, string path)
    {
        string[] names =
        [
            .. new DirectoryInfo(path)
                .EnumerateFileSystemInfos()
                .Select(static entry => entry is DirectoryInfo ? entry.Name + "/" : entry.Name)
                .Order(StringComparer.Ordinal),
        ];
        session.Results.Write(new CommandResult(new JsonArray([.. names.Select(static name => (JsonNode)name)]), ResultTable.Lines(names)));
        return Task.CompletedTask;
    }

    private static Task SetAsideAsync(Session session, NodeDirectory data, string path)
    {
        string moved = data.SetAside(path);
        session.Results.Write(new CommandResult(new JsonObject { ["path"] = moved }, ResultTable.Lines([moved])));
        return Task.CompletedTask;
    }

    private static async Task ExportAsync(Session session, NodeDirectory data, string path, string target)
    {
        await using Stream? single = Directory.Exists(path) ? null : new InputFiles([], Stream.Null).Open(path);
        using IDisposable? held = single is not null || data.IsAside(path) ? null : data.Lock();
        await using FileStream? file = target == StandardStream.Name ? null : PrivateFiles.OpenWrite(target, FileMode.CreateNew);
        try
        {
            await (
                single?.CopyToAsync(file ?? session.Streams.Output, session.Cancel)
                ?? DirectoryArchive.WriteAsync(data.Contents(path), file ?? session.Streams.BinaryOutput(), session.Cancel)
            );
            file?.Flush(flushToDisk: true);
        }
        catch when (file is not null)
        {
            try
            {
                await file.DisposeAsync();
            }
            finally
            {
                File.Delete(target); // a partial file may have filled the disk
            }

            throw;
        }
    }

    private static Task DeleteAsync(Session session, NodeDirectory data, string path)
    {
        if (!data.IsAside(path))
        {
            throw CommandFailure.Refused($"{path} is not in set-aside", "move it there with `goqueue data set-aside`");
        }

        Directory.Delete(path, recursive: true);
        session.Notices.Info($"deleted {path}");
        return Task.CompletedTask;
    }
}
