using Microsoft.EntityFrameworkCore;

namespace Shop.Api;

public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddGoQueueOutbox();
}

public sealed class Order
{
    public Guid Id { get; init; } = Guid.CreateVersion7();

    public required string Customer { get; init; }

    public decimal Amount { get; init; }

    public string? TrackingCode { get; set; }
}

public sealed record NewOrder(string? Customer, decimal Amount);
