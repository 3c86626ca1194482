using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Identifies the table that a context uses. It contains no credential and ignores options such as the pool size.</summary>
internal static class DatabaseIdentity
{
    private static readonly string[] LocationKeys =
    [
        "host",
        "server",
        "data source",
        "datasource",
        "address",
        "filename",
        "port",
        "database",
        "initial catalog",
        "attachdbfilename",
        "search path",
        "searchpath",
    ];

    public static string Of<TEntity>(DbContext context)
    {
        string connectionString = context.Database.GetConnectionString() ?? context.Database.GetDbConnection().ConnectionString;
        DbConnectionStringBuilder pairs = new() { ConnectionString = connectionString };
        IEnumerable<string> location = LocationKeys.Where(pairs.ContainsKey).Select(key => $"{pairs[key]}");
        return string.Join('/', location.Append(context.Model.FindEntityType(typeof(TEntity))?.GetSchema()).OfType<string>());
    }
}
