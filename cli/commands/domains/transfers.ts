// `inxt domain dns secondary|primary`: transfers between the edges and name servers of the owner.

import {
  addSecondary,
  listTransfers,
  removePrimary,
  removeSecondary,
  setPrimary,
} from '../../../client/domains/zone-transfers.ts'
import { printJson, resultTerminal } from '../../terminal.ts'
import { type DnsOptions, domainRequest, printResult } from './session.ts'

export async function secondaryAdd(
  domain: string,
  server: string,
  options: DnsOptions & { keyName: string },
) {
  const request = { ...(await domainRequest(domain, options)), server, keyName: options.keyName }
  printResult(await addSecondary(request), options)
}

export async function secondaryRemove(domain: string, server: string, options: DnsOptions): Promise<void> {
  printResult(await removeSecondary({ ...(await domainRequest(domain, options)), server }), options)
}

export async function transfersList(typed: string, options: DnsOptions): Promise<void> {
  const { domain, servers } = await listTransfers(await domainRequest(typed, options))
  if (options.json) return printJson({ domain, servers })
  const rows = servers.map(({ role, address, port, key }) => [role, address, `${port}`, key ?? '(revoked)'])
  if (rows.length > 0) resultTerminal(options).table(['role', 'address', 'port', 'key'], rows)
  else resultTerminal(options).line(`  ${domain} has neither a primary nor secondaries.`)
}

export async function primarySet(
  domain: string,
  server: string,
  options: DnsOptions & { tsigFile: string; dropMx: boolean },
) {
  const { tsigFile, dropMx } = options
  printResult(
    await setPrimary({ ...(await domainRequest(domain, options)), server, tsigFile, dropMx }),
    options,
  )
}

export async function primaryRemove(domain: string, options: DnsOptions): Promise<void> {
  printResult(await removePrimary(await domainRequest(domain, options)), options)
}
