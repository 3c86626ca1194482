namespace GoQueue.Cli.Output;

/// <summary>
/// The reader of standard output went away, as <c>head</c> does when it has enough. The command ends quietly, with success.
/// </summary>
internal sealed class BrokenPipeException() : IOException("standard output was closed by its reader")
{
    public static void Ignore(Action write)
    {
        try
        {
            write();
        }
        catch (BrokenPipeException)
        {
            // The reader needs no more output.
        }
    }
}
