using Confluent.Kafka;
using GoQueue.Platform;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Migration;

public sealed class BundledLibraryTests
{
    [LinuxFact("/proc")]
    public void A_test_process_loads_only_the_bundled_librdkafka()
    {
        Assert.NotEmpty(Library.VersionString);
        Assert.True(Librdkafka.Bind(typeof(Library).Assembly));
        Assert.True(Librdkafka.Accepts("client.id", "test"));

        IEnumerable<string> loaded = File.ReadLines("/proc/self/maps")
            .Where(line => line.Contains("librdkafka.so"))
            .Select(line => line[line.IndexOf('/')..]);
        Assert.StartsWith(AppContext.BaseDirectory, Assert.Single(loaded.Distinct()));
    }
}
