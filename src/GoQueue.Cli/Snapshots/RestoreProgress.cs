using GoQueue.Client;

namespace GoQueue.Cli.Snapshots;

/// <summary>
/// Records which topics the restore of a JSON snapshot has created and finished, so that it can be resumed. The file is in the snapshot's
/// directory. It lists topic ids, which match neither the topics of another cluster nor a re-created topic.
/// </summary>
internal sealed class RestoreProgress
{
    private readonly string path;
    private readonly Action<string> say;
    private readonly HashSet<string> lines;
    private bool isWritable = true;

    public RestoreProgress(string folder, Action<string> say)
    {
        path = Path.Combine(folder, "restore~progress");
        this.say = say;
        lines = File.Exists(path) ? [.. File.ReadLines(path)] : [];
    }

    public bool IsStarted(TopicDescription topic) => lines.Contains($"started {topic.Id}");

    public bool IsFinished(TopicDescription topic) => lines.Contains($"finished {topic.Id}");

    public void Start(TopicDescription topic) => Update(() => File.AppendAllLines(path, [$"started {topic.Id}"]));

    public void Finish(TopicDescription topic) => Update(() => File.AppendAllLines(path, [$"finished {topic.Id}"]));

    public void Clear() => Update(() => File.Delete(path));

    private void Update(Action change)
    {
        try
        {
            if (isWritable)
            {
                change();
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            isWritable = false;
            say($"goqueue: warning: this restore cannot be resumed if it is interrupted: {failure.Message}");
        }
    }
}
