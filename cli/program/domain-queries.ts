// `inxt domain queries`.

import type { Command } from 'commander'
import { example, granting, wholeNumber } from './options.ts'

export function addDomainQueries(domain: Command): void {
  example(granting(domain.command('queries')), 'inxt domain queries example.com --days 7')
    .description('show the DNS queries for a domain, with the most queried names and the missing ones')
    .argument('[domain]', 'the domain, such as example.com (default: one line for each domain)')
    .option('--days <count>', 'number of days until today, at most 31', wholeNumber, 30)
    .action(async (name, options) =>
      (await import('../commands/domains/queries.ts')).domainQueries(name, options),
    )
}
