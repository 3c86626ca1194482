using GoQueue.Core.Text;

namespace GoQueue.Client.Groups;

/// <summary>Formats a handler's exception as the reason of a nack or a dead letter.</summary>
internal static class FailureReason
{
    /// <summary>Leaves most of the reason's 1000 characters for the stack trace.</summary>
    private const int MaxMessageLength = 200;

    public static string Of(Exception exception, GroupConsumerOptions options)
    {
        if (!options.IncludeStackTrace)
        {
            return $"{exception.GetType().Name}: {exception.Message}";
        }

        Exception root = exception.GetBaseException();
        string cause = root == exception ? "" : $" ---> {Summarize(root)}";
        return $"{Summarize(exception)}{cause}\n{exception.StackTrace}";
    }

    private static string Summarize(Exception exception) =>
        $"{exception.GetType().Name}: "
        + (exception.Message.Length > MaxMessageLength ? BoundedText.Cut(exception.Message, MaxMessageLength) + "..." : exception.Message);
}
