using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Identifies the table that a context uses. It contains no password and ignores options such as the pool size.</summary>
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

    private static readonly string[] UserKeys = ["username", "user name", "user id", "userid", "uid", "user"];

    /// <param name="includesUser">Whether the database user may select the schema, as it does with one user per tenant.</param>
    public static string Of<TEntity>(DbContext context, bool includesUser) =>
        Of(
            context.Database.GetConnectionString() ?? context.Database.GetDbConnection().ConnectionString,
            context.Model.FindEntityType(typeof(TEntity))?.GetSchema(),
            includesUser
        );

    public static string Of(string connectionString, string? schema, bool includesUser)
    {
        DbConnectionStringBuilder pairs = new() { ConnectionString = connectionString };
        IEnumerable<string> location = LocationKeys
            .Concat(includesUser ? UserKeys : [])
            .Where(pairs.ContainsKey)
            .Select(key => $"{pairs[key]}");

        // PostgreSQL also accepts the search path as a command-line option of the session.
        IEnumerable<string> searchPath = $"{(pairs.TryGetValue("options", out object? options) ? options : null)}"
            .Split(' ')
            .Where(static option => option.Contains("search_path=", StringComparison.OrdinalIgnoreCase));
        return string.Join('/', location.Concat(searchPath).Append(schema).OfType<string>());
    }
}
