using System.Text;

namespace GoQueue.Server.Configuration;

/// <summary>Renders <c>--help</c> from the option catalog.</summary>
internal static class HelpText
{
    public static string Render()
    {
        StringBuilder text = new();
        text.Append(
            """
            goqueue-server: one node of a GoQueue.Raft message broker.

            Usage: goqueue-server [flags]

              --config PATH        YAML file with options; ${NAME:default} in values is expanded
              --set KEY=VALUE      any option below; may be repeated
              --print-config       print the effective configuration with the source of each value, and exit
              --check-config       validate the options without the files that they name, and exit
              --check-ready        check the readiness of the local node that runs with these flags, print the response, and exit with 0 or 1
              --convert-metadata ENGINE
                                   change the metadata.engine of the stopped node in --data, and exit; see goqueue cluster convert-metadata
              --recover-cluster ID, --plan-recovery ID
                                   make the stopped node in --data a new cluster, or preview that, and exit; see goqueue cluster recover
              --help, --version

            Precedence, highest first: flags, environment variables, the file, the defaults.
            Exit codes: 0 stopped, 1 failed, 2 invalid configuration, 3 data directory rejected, 130 interrupted by a second signal.

            Options (flag or key; environment variable; default):

            """
        );
        foreach (Option option in OptionCatalog.All)
        {
            text.Append('\n')
                .Append("  ")
                .Append(option.HasFlag ? "--" : string.Empty)
                .Append(option.Key)
                .Append("   ")
                .Append(option.EnvironmentName)
                .Append("   [")
                .Append(option.Default)
                .Append("]\n");
            text.Append("      ").Append(option.Summary).Append('\n');
            text.Append("      Allowed: ").Append(option.Allowed).Append(".\n");
            text.Append("      A change ")
                .Append(option.ChangesWhileRunning ? "takes effect without a restart (goqueue config set)" : "requires a restart")
                .Append(".\n");
        }

        return text.ToString();
    }
}
