// `inxt key dns add|list|revoke|adopt`: keys that change some records of a domain, for `--key` and for RFC 2136.

import {
  adoptDnsKey,
  createDnsKey,
  type DescribedDnsKey,
  listDnsKeys,
  revokeDnsKey,
} from '../../../client/domains/dns-key-requests.ts'
import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import { printJson, resultTerminal } from '../../terminal.ts'
import { type DnsOptions, domainRequest, printResult } from './session.ts'

interface KeyOptions extends DnsOptions {
  readonly name: readonly string[]
  readonly type: readonly string[]
  readonly readOnly: boolean
  readonly local: boolean
  readonly edges?: string
  readonly tsigFile?: string
  readonly out?: string
}

export async function keyAdd(domain: string, name: string, options: KeyOptions): Promise<void> {
  const { key, file, tsig, ...result } = await createDnsKey({
    ...(await domainRequest(domain, options)),
    name,
    names: omitEmpty(options.name),
    types: omitEmpty(options.type),
    isReadOnly: options.readOnly,
    isLocal: options.local,
    edges: options.edges,
    tsigFile: options.tsigFile,
    file: options.out,
  })
  const terminal = resultTerminal(options)
  printResult(result, options, { ...key, file, tsig })
  terminal.line(`\n  ${file} holds the key. It may change ${scopeText(key)}.`)
  terminal.line(`  With --key ${file}, commands need no wallet.`)
  const server = key.isKnownToEdges
    ? "any of the network's own name servers"
    : `\`inxt domain dns bridge ${result.domain}\``
  terminal.line(`  Tools for RFC 2136 use ${server}, with the TSIG key ${tsig.name} and ${tsig.algorithm}.`)
  if (key.isKnownToEdges && key.types.some(type => type === 'A' || type === 'AAAA'))
    terminal.line(
      "  Routers (dyndns2) use the network's suffix as server, and the secret in the file as password.",
    )
  if (key.isKnownToEdges)
    terminal.line('  The admitted edges know its secret, so they can make these changes too.')
}

function scopeText({ names, types }: DescribedDnsKey): string {
  if (names.length === 0) return 'nothing'
  const kinds = types.includes('*') ? 'all records' : `${types.join(', ')} records`
  return `${kinds} of ${names.includes('*') ? 'all names' : names.join(', ')}`
}

export async function keyList(domain: string, options: DnsOptions): Promise<void> {
  const result = await listDnsKeys(await domainRequest(domain, options))
  if (options.json) return printJson(result)
  const rows = result.keys.map(key => {
    const { madeBy = '', isValid = true } = key
    const way = key.isKnownToEdges ? 'at the edges' : 'through a bridge'
    return [
      key.name,
      isValid ? scopeText(key) : 'nothing: its creator has no right to the domain',
      way,
      madeBy,
    ]
  })
  if (rows.length > 0) resultTerminal(options).table(['key', 'may change', 'RFC 2136', 'made by'], rows)
  else
    resultTerminal(options).line(
      `  ${result.domain} has no keys. Create one: inxt key dns add ${result.domain} NAME`,
    )
}

export async function keyRevoke(domain: string, name: string, options: DnsOptions): Promise<void> {
  const { stoppedServers, ...result } = await revokeDnsKey({
    ...(await domainRequest(domain, options)),
    name,
  })
  const servers = stoppedServers.join(', ')
  if (servers !== '')
    resultTerminal(options).line(`  Transfers with ${servers} use this key, and stop until they get another.`)
  printResult(result, options)
}

export async function keyAdopt(domain: string, name: string, options: DnsOptions): Promise<void> {
  const result = await adoptDnsKey({ ...(await domainRequest(domain, options)), name })
  printResult(result, options)
  resultTerminal(options).line(
    '  The key is valid while you may change the domain. Its creator may still know the secret.',
  )
}
