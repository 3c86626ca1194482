namespace GoQueue.Cli.Produce;

/// <summary>How the input of <c>produce</c> is divided into messages.</summary>
internal enum InputForm
{
    /// <summary>One message per line.</summary>
    Lines,

    /// <summary>One JSON message per line, with key, headers and timestamp.</summary>
    Json,

    /// <summary>One message per row, after a header row.</summary>
    Csv,

    /// <summary>A table whose cells are separated by tabs.</summary>
    Tsv,
}
