// `inxt resolver install` and `uninstall`: make the system use the local resolver, and undo it.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { listenAddressText } from '../../../base/io/listen.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { resolverApi } from '../../../daemon/resolver/page-api.ts'
import { queryDns } from '../../../resolver/io/dns-client.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { createTerminal } from '../../terminal.ts'
import { installDns, type SystemChange, uninstallDns } from './system-dns.ts'

export interface InstallOptions {
  /** The resolver answers at this address. */
  readonly server?: string
  /** Folder of the system whose files are changed. */
  readonly root: string
}

const usualServer = '127.0.0.1:5300'

export async function resolverInstall({ server, root }: InstallOptions): Promise<void> {
  requireLinux()
  const address = parseListenAddress('--server', server ?? (await runningServer()), 53)
  // Without an answering server, the machine would lose its DNS.
  if (root === '/') {
    const query = { server: address.address, port: address.port, name: 'localhost', type: types.A }
    await queryDns({ ...query, timeoutMs: 2000 }).catch(cause => {
      throw new Fault(
        'net/unreachable',
        `No resolver answers at ${listenAddressText(address)}, so nothing was changed.`,
        {
          hint: 'Start it first: `inxt resolver`.',
          cause,
        },
      )
    })
  }
  await report(await installDns(root, address), root, `the system asks ${listenAddressText(address)}`)
}

/** The address of the running resolver that most systems can use, as its page says. */
async function runningServer(): Promise<string> {
  const page = { address: '127.0.0.1', httpPort: 5380 }
  const { addresses } = await callEdge(page, resolverApi.status).catch(() => ({ addresses: [] }))
  return addresses.find(address => /^[\d.]+:53$/.test(address)) ?? addresses[0] ?? usualServer
}

export async function resolverUninstall({ root, force }: { root: string; force: boolean }): Promise<void> {
  requireLinux()
  await report(await uninstallDns(root, force), root, 'the system uses its former DNS servers')
}

function requireLinux(): void {
  if (process.platform === 'linux') return
  throw new Fault('input/invalid', 'This command only works on Linux.', {
    hint: 'docs/resolver.md says where macOS and Windows set their DNS server.',
  })
}

/** Makes the system read the changed files. */
async function report(
  { manager, files, commands, localDomains = [] }: SystemChange,
  root: string,
  done: string,
): Promise<void> {
  const terminal = createTerminal()
  terminal.line(`  ${manager}: ${files.map(file => `/${file}`).join(', ')}`)
  for (const [program, ...words] of commands) {
    const text = [program, ...words].join(' ')
    if (root !== '/') {
      terminal.line(`  then run: ${text}`)
      continue
    }
    await promisify(execFile)(program!, words).catch(cause => {
      throw new Fault('tool/missing', `\`${text}\` failed: ${cause.message}`, {
        hint: `Run \`${text}\`.`,
        cause,
      })
    })
  }
  terminal.line(`  ${done}`)
  if (localDomains.length > 0) {
    const options = localDomains.map(domain => `--forward ${domain}`).join(' ')
    terminal.line(`  to keep the names of your network, start the resolver with ${options}`)
  }
}
