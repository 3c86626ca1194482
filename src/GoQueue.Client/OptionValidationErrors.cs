namespace GoQueue.Client;

/// <summary>Collects option validation errors so that they can be reported together.</summary>
internal sealed class OptionValidationErrors
{
    private readonly List<string> found = [];

    public void Unless(bool isRight, string error)
    {
        if (!isRight)
        {
            found.Add(error);
        }
    }

    public void UnlessBetween(long value, long least, long most, string name) =>
        Unless(value >= least && value <= most, $"{name} is {value}; it must be between {least} and {most}");

    public void UnlessDuration(TimeSpan value, string name) =>
        Unless(
            value > TimeSpan.Zero && value <= TimeSpan.FromDays(1),
            $"{name} is {value}; it must be greater than zero and at most a day"
        );

    /// <exception cref="ArgumentException">At least one option is invalid.</exception>
    public void Throw(string what)
    {
        if (found.Count > 0)
        {
            throw new ArgumentException($"{what}: {string.Join("; ", found)}");
        }
    }
}
