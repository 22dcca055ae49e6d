using System.Security.Cryptography;
using System.Text.Json;
using Company.App_1;
using Csmr.Client;

var builder = WebApplication.CreateBuilder(args);
builder.AddCsmr();
builder.Services.AddCsmrService<IAccountCalls>(); // The compiler makes these interfaces of the classes Account and Payments.
builder.Services.AddCsmrService<IPaymentsCalls>();
builder.Services.AddCsmrWorker<Mail, MailHandler>(Mail.Queue, worker => worker.UsesQueueLease = true);
builder.Services.AddHealthChecks().AddCsmr();
builder.Services.AddProblemDetails().AddExceptionHandler<FailedCalls>();

var app = builder.Build();
app.UseExceptionHandler();
app.MapHealthChecks("/health");

app.MapGet("/accounts/{name}", (string name, IAccountCalls accounts) => accounts.GetBalanceAsync(name));

app.MapPost("/accounts/{name}/deposits", (string name, Deposit deposit, IAccountCalls accounts, HttpRequest request) =>
    accounts.DepositAsync(name, deposit.Amount, Once(request, "deposit", name)));

app.MapPost("/accounts/{name}/payments", (string name, Payment payment, IPaymentsCalls payments, HttpRequest request) =>
    payments.PayAsync(name, payment.To, payment.Amount, Once(request, "pay", name)));

app.Run();

// A client that repeats a request with its Idempotency-Key gets the first answer. Each action of each account has keys of its own.
static CallOptions? Once(HttpRequest request, string action, string account)
{
    var key = request.Headers["Idempotency-Key"].ToString();
    var hash = SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(new[] { action, account, key }));
    return key.Length == 0 ? null : new CallOptions { IdempotencyKey = Convert.ToHexString(hash) };
}

internal sealed record Deposit(long Amount);

internal sealed record Payment(string To, long Amount);
