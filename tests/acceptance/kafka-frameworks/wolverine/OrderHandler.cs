using System.Threading.Channels;

namespace WolverineApp;

public static class OrderHandler
{
    public static void Handle(OrderPlaced order, ChannelWriter<int> handled) => handled.TryWrite(order.Id);
}
