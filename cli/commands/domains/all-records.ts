// `inxt domain dns list` and `export` without a domain.

import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { unwritten } from '../../../base/io/file.ts'
import { counted } from '../../../base/text/counted.ts'
import { exportAllRecords, listAllRecords, type UnreadDomain } from '../../../client/domains/all-records.ts'
import { hostOf } from '../../../client/domains/guard-domain.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { failedLine, printOutcomes } from './print-outcomes.ts'
import { recordRows } from './records.ts'
import type { DnsOptions } from './session.ts'

export async function dnsListAll(options: DnsOptions): Promise<void> {
  const { domains, failed } = await listAllRecords(await requestForAll(options))
  const terminal = createTerminal()
  const rows = domains.flatMap(list =>
    recordRows(list).map(([name, ...rest]) => [hostOf(name!, list.domain), ...rest]),
  )
  if (options.json)
    printJson({
      domains: domains.map(({ domain, records, implied, subdomains }) => ({
        domain,
        records,
        implied,
        subdomains,
      })),
      failed,
    })
  else if (rows.length > 0) terminal.table(['name', 'TTL', 'type', 'data'], rows)
  else if (failed.length === 0) terminal.line('  You have no domain with records.')
  reportFailures(failed)
}

export async function dnsExportAll(options: DnsOptions & { readonly out?: string }): Promise<void> {
  const { out } = options
  if (!out)
    throw new Fault('input/invalid', 'the export needs a domain, or a folder for all domains', {
      hint: 'Run `inxt domain dns export DOMAIN` or `inxt domain dns export --out FOLDER`.',
    })
  const request = await requestForAll(options)
  await prepareEmptyFolder(out)
  const { domains, withoutZone, failed } = await exportAllRecords(request)
  const written = []
  for (const { domain, zoneFile, warnings } of domains) {
    // A file name has at most 255 bytes, and cannot have the slash of RFC 2317.
    const file = join(out, `${domain.replaceAll('/', '_')}.zone`.slice(0, 255))
    await writeFile(file, zoneFile, { encoding: 'latin1', flag: 'wx' }).catch(cause => {
      throw unwritten(file, cause)
    })
    written.push({ domain, file })
    for (const warning of warnings) printWarning(`${domain}: ${warning}`)
  }
  for (const domain of withoutZone) printWarning(`${domain} has no records of its own, so it has no file.`)
  if (options.json) printJson({ domains: written, withoutZone, failed })
  else createTerminal().line(`  Wrote ${counted(written.length, 'zone file')} to ${out}.`)
  reportFailures(failed)
}

function requestForAll(options: DnsOptions): Promise<SignedRequest> {
  if (options.key === undefined) return requestFor(options)
  throw new Fault('input/invalid', 'a key file is for one domain', {
    hint: 'Name the domain, or omit --key.',
  })
}

/** The folder may have the old provider's exports, which are the only copy of their comments. */
async function prepareEmptyFolder(folder: string): Promise<void> {
  const names = await mkdir(folder, { recursive: true })
    .then(() => readdir(folder))
    .catch(cause => Promise.reject(unwritten(folder, cause)))
  if (names.some(name => !name.startsWith('.')))
    throw new Fault('input/invalid', `${folder} is not empty`, {
      meaning: 'An export replaces no file.',
      hint: 'Name a new folder, or delete the earlier export first.',
    })
}

/** Uses standard error, so that a search with grep does not hide them. */
function reportFailures(failed: readonly UnreadDomain[]): void {
  if (failed.length === 0) return
  printOutcomes(
    createTerminal(process.stderr),
    failed.map(({ domain, error }) => failedLine(domain, error)),
  )
  process.exitCode = 1
}
