using Company.App_1;
using Csmr.Client;

var builder = WebApplication.CreateBuilder(args);
builder.AddCsmr();
builder.Services.AddCsmrService<IAccounts>("api");
builder.Services.AddCsmrWorker<Payment, PaymentHandler>("payments");
builder.Services.AddHealthChecks().AddCsmr();
builder.Services.AddProblemDetails().AddExceptionHandler<FailedCalls>();

var app = builder.Build();
app.UseExceptionHandler();
app.MapHealthChecks("/health");

app.MapGet("/accounts/{name}", (string name, IAccounts accounts) => accounts.GetBalanceAsync(name));

app.MapPost("/accounts/{name}/deposits", (string name, Deposit deposit, IAccounts accounts, HttpRequest request) =>
    accounts.DepositAsync(name, deposit.Amount, Once(request)));

app.MapPost("/accounts/{name}/payments", (string name, Payment payment, IAccounts accounts, HttpRequest request) =>
    accounts.PayAsync(name, payment.To, payment.Amount, Once(request)));

app.Run();

// A client that repeats a request with its Idempotency-Key gets the first answer. The path keeps the keys of accounts apart.
static CallOptions? Once(HttpRequest request) => request.Headers["Idempotency-Key"] is [{ Length: > 0 } key]
    ? new CallOptions { IdempotencyKey = $"{request.Path} {key}" }
    : null;

internal sealed record Deposit(long Amount);
