namespace GoQueue.Cli.Produce;

/// <summary>How the input of <c>produce</c> is divided into messages.</summary>
internal enum InputForm
{
    /// <summary>A message a line.</summary>
    Lines,

    /// <summary>A message a line, as JSON with its key, headers and time.</summary>
    Json,

    /// <summary>A message a row, below a row of names.</summary>
    Csv,

    /// <summary>A table whose cells are separated by tabs.</summary>
    Tsv,
}
