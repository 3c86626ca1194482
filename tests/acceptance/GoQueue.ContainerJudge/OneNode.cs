using System.Net;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using DotNet.Testcontainers.Volumes;

namespace GoQueue.ContainerJudge;

internal static class OneNode
{
    private const string Data = "/var/lib/goqueue";

    public static async Task KeepsMessagesAsync(string image)
    {
        await using IVolume volume = new VolumeBuilder().Build();
        for (int start = 1; start <= 2; start++)
        {
            await using Node node = new(Node.Of(image).WithVolumeMount(volume, Data).Build());
            await node.StartAsync();
            if (start == 1)
            {
                await node.CreateTopicAsync("orders", replicas: 1);
                Expect.That(await node.PublishAsync("orders", "kept") == HttpStatusCode.OK, "a message is acknowledged");
            }

            Expect.That((await node.ReadAsync("orders")).SequenceEqual(["kept"]), $"the message is there after start {start}");
            Expect.That(
                (await node.Container.ExecAsync(["/opt/goqueue/goqueue", "topic", "list"])).Stdout.Contains(
                    "orders",
                    StringComparison.Ordinal
                ),
                "the command line in the image shows the topic"
            );
            await node.Container.StopAsync();
            long status = await node.Container.GetExitCodeAsync();
            Expect.That(status == 0, $"it stops with exit code 0, not {status}: {(await node.Container.GetLogsAsync()).Stdout}");
        }

        Console.WriteLine("a message outlives its container, and each stops with exit code 0");
    }

    /// <summary>Each acknowledged message is there, however many it refuses for want of memory.</summary>
    public static async Task WorksInLittleMemoryAsync(string image)
    {
        const long Limit = 128 << 20;
        await using Node node = new(Node.Of(image).WithCreateParameterModifier(static asked => asked.HostConfig!.Memory = Limit).Build());
        await node.StartAsync();
        await node.CreateTopicAsync("orders", replicas: 1);
        string filling = new('x', 100_000);
        int stored = 0,
            refused = 0;
        for (int i = 0; i < 1000; i++)
        {
            HttpStatusCode status = await node.PublishAsync("orders", filling);
            Expect.That(
                status is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests,
                $"a message is stored or refused: {status}"
            );
            _ = status == HttpStatusCode.OK ? stored++ : refused++;
        }

        Expect.That(stored > 0 && (await node.ReadAsync("orders")).Count == stored, $"the {stored} acknowledged messages are there");
        Expect.That(node.Container.State == TestcontainersStates.Running, "the container was not killed");
        Console.WriteLine($"with 128 MiB of memory it stored {stored} messages of 100 kB and refused {refused}");
    }

    public static async Task NamesFolderOfAnotherUserAsync(string image)
    {
        string folder = Directory.CreateTempSubdirectory("goqueue-").FullName;
        try
        {
            await using Node node = new(
                Node.Of(image).WithBindMount(folder, Data).WithWaitStrategy(Wait.ForUnixContainer().UntilMessageIsLogged(Data)).Build()
            );
            try
            {
                await node.Container.StartAsync();
            }
            catch (ContainerNotRunningException)
            {
                // It was quicker than the look at whether it runs.
            }

            long status = await node.Container.GetExitCodeAsync();
            (string output, string errors) = await node.Container.GetLogsAsync();
            string said = output + errors;
            Expect.That(
                status != 0 && said.Contains("10001", StringComparison.Ordinal),
                $"it ends with a message that names the user who has to own the folder: {status} {said}"
            );
            Console.WriteLine($"with a folder of another user it ends: {said.Trim().Split('\n')[^1]}");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
