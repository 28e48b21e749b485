// `inxt domain import`: moves the records of a domain to the edges.

import { type ImportPlan, importDomain, type StoredImport } from '../../../client/domains/import-domain.ts'
import type { ParentZone } from '../../../client/domains/parent-zone.ts'
import type { ImportChoices } from '../../../client/domains/plan-import.ts'
import { printJson, printWarning, resultTerminal, type Terminal } from '../../terminal.ts'
import { printServers } from './print-servers.ts'
import { domainRequest, printDifference, printOutcome } from './session.ts'
import { keyPassphrase, printSigningSteps, type SignOptions, signingJson } from './sign.ts'

export interface ImportOptions extends SignOptions {
  readonly from?: string
  readonly tsigFile?: string
  readonly name: readonly string[]
  readonly site: readonly string[]
  readonly proxied?: ImportChoices['proxied']
  readonly ca?: string
  readonly yes: boolean
  readonly unsigned: boolean
  readonly dropMx: boolean
  readonly dryRun: boolean
}

/** Returns the part of the request that `inxt domain add` has too. */
export function importChoices(options: Omit<ImportOptions, 'site'>) {
  const { from, tsigFile, proxied, edges, keys, algorithm, newKey, unsigned, dropMx, dryRun } = options
  return {
    ...{ from, tsigFile, proxied, edges, keys, algorithm, newKey, unsigned, dropMx, dryRun, keyPassphrase },
    names: options.name.flatMap(text => text.split(',')),
    caFile: options.ca,
  }
}

export async function domainImport(
  typed: string,
  file: string | undefined,
  options: ImportOptions,
): Promise<void> {
  const terminal = resultTerminal(options)
  const request = await domainRequest(typed, options)
  let warnings: readonly string[] = []
  const result = await importDomain({
    ...request,
    ...importChoices(options),
    file,
    sites: options.site,
    onPlan(plan) {
      warnings = plan.warnings
      printPlan(terminal, plan, options.dryRun)
    },
  }).catch(error => {
    // The JSON of an error has no warnings.
    if (options.json) for (const text of warnings) printWarning(text)
    throw error
  })
  const { domain, difference, changed, stored, parentZone } = result
  if (stored === undefined) {
    if (options.json) printJson({ domain, change: null, difference, changed, warnings })
    return terminal.line(
      '\n  Nothing was changed. Run the command without --dry-run to import these records.\n',
    )
  }
  if (!options.json) {
    printNextSteps(terminal, stored, request.network.suffix, parentZone)
    return terminal.line()
  }
  const { change, confirmed, unconfirmed, servers, glue, confirmation, certificates, signing } = stored
  printJson({
    ...{ domain, change, difference: stored.difference, confirmed, unconfirmed },
    ...{ changed, warnings, servers, glue, confirmation, certificates, parentZone },
    ...(signing && signingJson(signing)),
  })
}

function printPlan(
  terminal: Terminal,
  { difference, changed, warnings }: ImportPlan,
  isWhole: boolean,
): void {
  terminal.line()
  printDifference(terminal, difference, isWhole)
  if (changed.length + warnings.length > 0) terminal.line()
  for (const text of changed) terminal.line(`  ${terminal.paint('cyan', 'note')} ${text}`)
  for (const text of warnings) terminal.line(`  ${terminal.paint('yellow', 'warning')} ${text}`)
}

function printNextSteps(
  terminal: Terminal,
  stored: StoredImport,
  suffix: string,
  parentZone: ParentZone | undefined,
): void {
  const { domain, confirmation, certificates, signing } = stored
  terminal.line()
  printOutcome(terminal, stored)
  if (signing) printSigningSteps(terminal, domain, signing, parentZone)
  if (stored.isDelegated) return
  if (!stored.isServed) {
    terminal.line(
      '\n  Add this record at the current provider, so that the edges answer before the name servers change:\n',
    )
    terminal.line(`  ${confirmation.host}. IN TXT "${confirmation.text}"`)
  }
  // A suffix without a dot is not in the public DNS.
  if (certificates.length > 0 && suffix.includes('.')) {
    terminal.line(
      '\n  Add these records at the current provider, so that HTTPS works from the first request on:\n',
    )
    for (const record of new Set(certificates.map(({ record }) => record))) terminal.line(`  ${record}`)
    for (const text of stored.certificateWarnings)
      terminal.line(`\n  ${terminal.paint('yellow', 'warning')} ${text}`)
  }
  terminal.line(`\n  Then run \`inxt domain check ${domain}\` until it finds no problem.`)
  // An added subdomain moves with its parent.
  if (parentZone === undefined || !stored.claim.isAdded) printServers(terminal, stored.claim, stored.servers)
}
