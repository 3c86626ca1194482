#:project ../../src/GoQueue.Testing/GoQueue.Testing.csproj
// How long a user's test waits for its broker: milliseconds of each start of a process, the first one first.
using System.Diagnostics;
using GoQueue.Testing;

for (int i = 0; i < 11; i++)
{
    long began = Stopwatch.GetTimestamp();
    TestBroker broker = await TestBroker.StartAsync();
    Console.WriteLine($"{Stopwatch.GetElapsedTime(began).TotalMilliseconds:F0}");
    await broker.DisposeAsync();
}
