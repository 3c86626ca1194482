using Microsoft.EntityFrameworkCore;
using Shop.Api;
using Shop.Messages;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddDbContext<ShopDb>(options => options.UseSqlite(builder.Configuration.GetConnectionString("shop")));
builder
    .Services.AddGoQueue()
    .AddOutbox<ShopDb>()
    .AddTopic("shop-orders")
    .AddTopic("shipments")
    .AddTopic("reports")
    .AddSchedule("reports", "sales", builder.Configuration["ReportCron"]!, new SalesReportDue())
    .AddHandler<OrderShipped, ShipmentHandler>("shipments", group: "shop")
    .AddHandler<SalesReportDue, SalesReportHandler>("reports", group: "shop");

WebApplication app = builder.Build();
await using (AsyncServiceScope scope = app.Services.CreateAsyncScope())
{
    await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();
}

app.MapPost("/orders", async (NewOrder request, ShopDb db) =>
{
    if (request.Customer is not { Length: > 0 and <= 100 } || request.Amount <= 0)
    {
        return Results.Problem("An order needs a customer of at most 100 characters and a positive amount.", statusCode: 400);
    }

    // One transaction saves the order and its message, so this works even while the broker is down.
    Order order = new() { Customer = request.Customer, Amount = request.Amount };
    db.Orders.Add(order);
    db.AddOutboxMessage("shop-orders", new OrderPlaced(order.Id, order.Customer, order.Amount), new() { Key = order.Customer });
    await db.SaveChangesAsync();
    return Results.Ok(order);
});
app.MapGet("/orders", (ShopDb db) => db.Orders.OrderByDescending(order => order.Id).Take(100).ToListAsync());
app.MapHealthChecks("/health");
await app.RunAsync();
