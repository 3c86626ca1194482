namespace GoQueue.Cli.Access;

/// <summary>A new file for a secret. It is deleted if it stays empty, so that a failed command can be retried.</summary>
internal sealed class SecretFile(string path, FileStreamOptions options) : FileStream(path, options)
{
    protected override void Dispose(bool disposing)
    {
        bool isEmpty = disposing && CanWrite && Length == 0;
        base.Dispose(disposing);
        if (isEmpty)
        {
            File.Delete(Name);
        }
    }
}
