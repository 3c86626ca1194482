namespace Shop.Messages;

public sealed record OrderPlaced(Guid OrderId, string Customer, decimal Amount);

public sealed record OrderPaid(Guid OrderId, string Customer);

public sealed record OrderShipped(Guid OrderId, string TrackingCode);

public sealed record SalesReportDue;
