using System.Globalization;
using System.Text;
using GoQueue.Cli.Values;

namespace GoQueue.Cli.Dev;

/// <summary>The startup banner of <c>goqueue dev</c>: the broker's addresses and suggested commands.</summary>
internal static class Welcome
{
    /// <param name="program">The command that invokes goqueue.</param>
    /// <param name="ready">What the server announced.</param>
    /// <param name="data">The data directory.</param>
    /// <param name="ephemeral">Whether the data directory is deleted on exit.</param>
    /// <param name="processId">The server's process ID.</param>
    /// <param name="security">Null without TLS and authentication.</param>
    public static string Text(string program, ReadyLine ready, string data, bool ephemeral, int processId, DevSecurity? security = null)
    {
        string http = security is null ? "http" : "https";
        string curl = security is null
            ? "curl -s"
            : $"curl -s --cacert {ShellText.Quote(security.Authority)} -H \"Authorization: Bearer $(cat {ShellText.Quote(security.KeyFile)})\"";
        // Only a non-default address needs --server.
        string server =
            security is not null ? security.ContextOption
            : string.Equals(ready.Grpc, ServerAddress.Default.ToString(), StringComparison.Ordinal) ? string.Empty
            : $" --server {ready.Grpc}";
        StringBuilder text = new();
        text.AppendLine(CultureInfo.InvariantCulture, $"GoQueue is running (process {processId}). Stop it with Ctrl-C.");
        text.AppendLine();
        text.AppendLine(CultureInfo.InvariantCulture, $"  HTTP      {http}://{ready.Http}");
        text.AppendLine(CultureInfo.InvariantCulture, $"  gRPC      {ready.Grpc}");
        text.AppendLine(CultureInfo.InvariantCulture, $"  console   {http}://{ready.Http}/console");
        if (ready.Kafka is not null)
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"  Kafka     {ready.Kafka}");
        }

        if (ready.Sqs is not null)
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"  SQS       {http}://{ready.Sqs}");
        }

        if (ready.Metrics is not null)
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"  metrics   {http}://{ready.Metrics}/metrics");
        }

        text.AppendLine(CultureInfo.InvariantCulture, $"  data      {data}{(ephemeral ? "  (deleted on exit)" : string.Empty)}");
        text.AppendLine();
        text.AppendLine("Try next, in another terminal:");
        text.AppendLine();
        text.AppendLine(CultureInfo.InvariantCulture, $"  {program} topic create welcome{server}");
        text.AppendLine(CultureInfo.InvariantCulture, $"  {program} produce welcome -m hello --key customer-1{server}");
        text.AppendLine(CultureInfo.InvariantCulture, $"  {program} consume welcome --from-beginning{server}");
        text.AppendLine();
        text.AppendLine(Post("/v1/topics/welcome/publish", """{"key":"customer-1","value":"hello"}"""));
        // A poll reads every partition, so it returns the messages wherever their key has put them.
        text.AppendLine(Post("/v1/groups/readers/poll", """{"topic":"welcome","waitMs":5000}"""));
        if (ready.Sqs is not null && security is null)
        {
            text.AppendLine();
            text.AppendLine(
                CultureInfo.InvariantCulture,
                $"  aws sqs create-queue --queue-name uploads --endpoint-url http://{ready.Sqs} --region us-east-1 --no-sign-request"
            );
        }

        return text.Replace("\r\n", "\n").ToString();

        string Post(string path, string body) => $"  {curl} {http}://{ready.Http}{path} -H 'content-type: application/json' -d '{body}'";
    }
}
