// `inxt domain add`: creates zones from one export or a folder of them, and undoes releases.

import { stat } from 'node:fs/promises'
import { Fault } from '../../../base/fault.ts'
import { counted } from '../../../base/text/counted.ts'
import {
  type AddDomainsRequest,
  type AddedDomain,
  type AddedDomains,
  addDomains,
} from '../../../client/domains/add-domains.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning, type Terminal } from '../../terminal.ts'
import { type ImportOptions, importChoices } from './import.ts'
import { printMoveSteps } from './print-move-steps.ts'
import { failedLine, type OutcomeLine, printOutcomes } from './print-outcomes.ts'
import { signingJson } from './sign.ts'

type AddOptions = Omit<ImportOptions, 'site'> & { readonly for?: string; readonly released: boolean }

/** Exits with 1 if a file of a folder fails. */
export async function domainAdd(
  typed: string | undefined,
  file: string | undefined,
  options: AddOptions,
): Promise<void> {
  if (typed === undefined && !options.released)
    throw new Fault('input/invalid', 'name a domain, an export or a folder, or use --released')
  const source = typed === undefined ? {} : await sourceOf(typed, file)
  const request = await requestFor(options)
  const result = await addDomains({
    ...request,
    ...importChoices(options),
    ...source,
    copies: options.copies,
    site: options.for,
    released: options.released,
  })
  const { domains, site } = result
  const error = source.domains && domains[0]!.error
  if (error !== undefined) throw new Fault(error.code, error.message, error)
  if (domains.some(({ status }) => status === 'failed')) process.exitCode = 1
  if (options.json) return printJson({ domains: domains.map(jsonOf), site })
  const terminal = createTerminal()
  if (domains.length === 0) return terminal.line('\n  No domain was released in the last 30 days.\n')
  printOutcomes(terminal, domains.map(lineOf))
  printSummary(terminal, result, options.dryRun)
  printMoveSteps(terminal, domains, request.network.suffix, options.keys)
  terminal.line()
}

/** A folder that is named like a domain usually has its site, so it counts only with a slash, as in `./example.com`. */
async function sourceOf(
  typed: string,
  file: string | undefined,
): Promise<Pick<AddDomainsRequest, 'domains' | 'folder'>> {
  if (file !== undefined) return { domains: [{ domain: typed, file }] }
  const found = await stat(typed).catch(() => undefined)
  // The slash of a reverse zone follows a digit (RFC 2317).
  const isPath = !typed.includes('.') || /^[./\\]|[^0-9][/\\]/.test(typed)
  if (found?.isFile()) return { domains: [{ file: typed }] }
  if (found?.isDirectory()) {
    if (isPath || /[/\\]/.test(typed)) return { folder: typed }
    printWarning(`${typed} is treated as a domain. For the folder of that name, write ./${typed}`)
  }
  if (!isPath && !/\.(txt|json|ya?ml)$|\..+\.zone$/i.test(typed)) return { domains: [{ domain: typed }] }
  throw new Fault('input/invalid', `there is no file or folder ${typed}`, {
    hint: 'Check the path. If you mean a zone of that name, end it with a dot.',
  })
}

function lineOf(added: AddedDomain): OutcomeLine {
  const { domain, file, status, recordCount, steps, changed, warnings, error } = added
  const subject = domain ?? file!
  if (error !== undefined) return failedLine(subject, error)
  const state = status === 'unchanged' ? 'already there' : steps?.signing && 'signed'
  const text = [counted(recordCount, 'record'), added.isRestored && steps && 'restored', state]
    .filter(Boolean)
    .join(', ')
  const details = [...warnings.map(one => `warning: ${one}`), ...changed.map(one => `note: ${one}`)]
  return { subject, isGood: true, text, details }
}

function printSummary({ line }: Terminal, { domains, site }: AddedDomains, isDryRun: boolean): void {
  const countOf = (wanted: AddedDomain['status']) => domains.filter(({ status }) => status === wanted).length
  const added = countOf('added')
  const failed = countOf('failed')
  if (isDryRun) line('\n  Nothing was changed. Run the command without --dry-run to add the domains.')
  else if (domains.length > 1 || failed > 0) {
    const again = failed === 0 ? '' : ' Fix the errors, and run the same command again.'
    line(`\n  ${added} added, ${countOf('unchanged')} already there, ${failed} failed.${again}`)
  }
  if (site !== undefined && (added > 0 || isDryRun))
    line(
      `\n  New domains are claimed for your name ${site}. Keep that name:\n` +
        '  the claims end when it gets another owner.\n' +
        '  A domain shows a site only where it has a SITE record.',
    )
  for (const { domain, file, recordCount, parent, steps, isRestored } of domains)
    if (file === undefined && !isRestored && recordCount === 0 && steps !== undefined) {
      const copy =
        steps.isDelegated || parent
          ? ''
          : ` Copy those of its current name servers with \`inxt domain import ${domain}\`.`
      line(`\n  The zone is empty. \`inxt domain dns add\` adds records.${copy}`)
    }
}

function jsonOf({ steps, ...outcome }: AddedDomain): object {
  if (steps === undefined) return outcome
  const { servers, glue, isDelegated, isServed, confirmation, certificates, signing } = steps
  return {
    ...{ ...outcome, servers, glue: outcome.parent === undefined ? glue : [], isDelegated, certificates },
    ...(!isServed && { confirmation }),
    ...(signing && { ...signingJson(signing), hasOtherProvider: signing.hasOtherProvider }),
  }
}
