using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Shop.Messages;

namespace Shop.Api;

/// <summary>Stores the tracking code. A redelivery writes the same value again, so it is harmless.</summary>
internal sealed class ShipmentHandler(ShopDb db) : IMessageHandler<OrderShipped>
{
    public async Task HandleAsync(OrderShipped message, MessageContext context, CancellationToken cancellationToken)
    {
        Order order = await db.Orders.SingleAsync(order => order.Id == message.OrderId, cancellationToken);
        order.TrackingCode = message.TrackingCode;
        await db.SaveChangesAsync(cancellationToken);
    }
}

internal sealed class SalesReportHandler(ShopDb db, ILogger<SalesReportHandler> logger) : IMessageHandler<SalesReportDue>
{
    public async Task HandleAsync(SalesReportDue message, MessageContext context, CancellationToken cancellationToken)
    {
        int shipped = await db.Orders.CountAsync(order => order.TrackingCode != null, cancellationToken);
        logger.LogInformation("Sales report: {Shipped} orders shipped", shipped);
    }
}
