using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>A loopback UDP DNS server with A and SRV records that a scenario adds while nodes are querying it.</summary>
internal sealed class NameServer : IDisposable
{
    private const ushort TypeAddress = 1;
    private const ushort TypeService = 33;

    private readonly Socket socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
    private readonly Lock gate = new();
    private readonly Dictionary<string, List<byte[]>> records = new(StringComparer.OrdinalIgnoreCase);
    private readonly Task answering;
    private int queries;

    public NameServer()
    {
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        answering = RespondAsync();
    }

    public string Address => socket.LocalEndPoint!.ToString()!;

    /// <summary>The number of queries received.</summary>
    public int Queries => Volatile.Read(ref queries);

    public void AddAddress(string name, string address) => Add(name, TypeAddress, IPAddress.Parse(address).GetAddressBytes());

    public void AddService(string name, string host, int port)
    {
        byte[] data = [0, 0, 0, 0, (byte)(port >> 8), (byte)port, .. NameBytes(host)];
        Add(name, TypeService, data);
    }

    public void Dispose()
    {
        socket.Dispose();
        answering.Wait();
    }

    private void Add(string name, ushort type, byte[] data)
    {
        // the name is a pointer to the DNS question
        byte[] record = [0xC0, 12, (byte)(type >> 8), (byte)type, 0, 1, 0, 0, 0, 1, (byte)(data.Length >> 8), (byte)data.Length, .. data];
        lock (gate)
        {
            if (!records.TryGetValue(Key(name, type), out List<byte[]>? known))
            {
                records.Add(Key(name, type), known = []);
            }

            known.Add(record);
        }
    }

    private async Task RespondAsync()
    {
        byte[] query = new byte[4096];
        while (true)
        {
            try
            {
                SocketReceiveFromResult asked = await socket.ReceiveFromAsync(query, new IPEndPoint(IPAddress.Any, 0));
                Interlocked.Increment(ref queries);
                await socket.SendToAsync(BuildResponse(query.AsSpan(0, asked.ReceivedBytes)), asked.RemoteEndPoint);
            }
            catch (Exception closed)
                when (closed
                        is ObjectDisposedException
                            or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.Interrupted }
                )
            {
                return;
            }
            catch (SocketException)
            {
                // The client has gone.
            }
        }
    }

    /// <summary>Builds the response to a query, which may have no records.</summary>
    private byte[] BuildResponse(ReadOnlySpan<byte> query)
    {
        int at = 12;
        List<string> labels = [];
        while (query[at] != 0)
        {
            labels.Add(Encoding.ASCII.GetString(query.Slice(at + 1, query[at])));
            at += 1 + query[at];
        }

        ushort type = BinaryPrimitives.ReadUInt16BigEndian(query[(at + 1)..]);
        byte[][] found;
        lock (gate)
        {
            found = records.TryGetValue(Key(string.Join('.', labels), type), out List<byte[]>? known) ? [.. known] : [];
        }

        return
        [
            query[0],
            query[1],
            0x85,
            0x80,
            0,
            1,
            0,
            (byte)found.Length,
            0,
            0,
            0,
            0,
            .. query[12..(at + 5)],
            .. found.SelectMany(record => record),
        ];
    }

    private static string Key(string name, ushort type) => $"{type} {name}";

    private static byte[] NameBytes(string name) =>
        [.. name.Split('.').SelectMany(label => (byte[])[(byte)label.Length, .. Encoding.ASCII.GetBytes(label)]), 0];
}
