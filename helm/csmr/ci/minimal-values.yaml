# For trials with 'helm template', which guesses nothing: a small database, and no upkeep, backups or protection.
membership: {kind: postgres}
upkeep: {balance: false, verifyMinutes: 0}
backup: {enabled: false}
tls: {betweenServers: false}
access: {open: true}
