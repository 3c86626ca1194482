using System.Runtime.CompilerServices;

namespace GoQueue.Client.Tests.Fixtures;

/// <summary>With <c>GOQUEUE_TEST_HTTPCLIENT=1</c> all tests run with the messages going by <see cref="HttpClient"/>.</summary>
internal static class TransportChoice
{
    [ModuleInitializer]
    internal static void Read() =>
        AppContext.SetSwitch("GoQueue.Client.UseHttpClient", Environment.GetEnvironmentVariable("GOQUEUE_TEST_HTTPCLIENT") == "1");
}
