// `inxt network create`: creates a private network, with this machine as its first edge and its sequencer.

import { existsSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { hostname } from 'node:os'
import { dirname, join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { syncFolder } from '../../../base/io/file.ts'
import { flushTree } from '../../../base/io/flush-files.ts'
import { usualInvitation, usualUsesOf } from '../../../client/team/usual-invitation.ts'
import { settingDefinitions } from '../../../config/all-settings.ts'
import { edgeDefaultsOf } from '../../../config/certificate-settings.ts'
import { chainOf, formatInvitation } from '../../../registry-contract/built-in/invitation.ts'
import { openKeyFile } from '../../../registry-contract/built-in/io/key-file.ts'
import { newInvitation } from '../../../registry-contract/built-in/io/members.ts'
import { noEdgeDefaults } from '../../../registry-contract/built-in/new-edge-defaults.ts'
import { peerKeyOf } from '../../../registry-contract/built-in/signatures.ts'
import { requireDomain } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { TeamChange } from '../../../registry-contract/names/team-change.ts'
import { edgeAddressOf } from '../../../services/chain/edge-endpoint.ts'
import { ServerSetup, type SetupOptions } from '../edge/server-setup.ts'
import { requireNoNetwork } from './existing-network.ts'

export interface CreateOptions extends SetupOptions {
  domain: string
  as?: string
  foundAnew?: boolean
}

export async function networkCreate(options: CreateOptions): Promise<void> {
  const suffix = requireSuffix(options.domain)
  if (options.email !== undefined && !/^[^\s@]+@[^\s@]+\.[^\s@]+$/.test(options.email))
    throw new Fault('input/invalid', `--email: ${JSON.stringify(options.email)} is not an e-mail address`)
  const server = await ServerSetup.open(options)
  const { joined } = server
  if (joined !== undefined && (joined.suffix !== suffix || joined.builtIn === undefined))
    throw server.foreignFolder()
  const folder = join(server.data, 'chain')
  if (joined === undefined && existsSync(folder)) {
    throw new Fault('state/broken', `${server.data} has the chain of a network, but not its contracts.json`, {
      hint: `Restore that file from a backup or from another edge. To create a new network, move ${folder} away.`,
    })
  }
  const derived = await server.derive({ suffix, edges: [] })
  if (joined === undefined && !options.foundAnew) await requireNoNetwork(suffix, derived.settings)
  const prepared = await server.prepare(derived, [])
  const { settings, key } = prepared
  if (joined !== undefined) {
    return server.finish(joined, prepared, false, {
      print: ({ line }) => line('\n  `inxt network invite` creates invitations for servers and people.'),
    })
  }
  const { hours, uses } = usualInvitation
  const first = newInvitation('publisher', hours, usualUsesOf('administrator'))
  const invitations = [newInvitation('edge', hours, uses), newInvitation('publisher', hours, uses), first]
  const changes = initialChanges(first.key)
  const place = edgeAddressOf(settings, peerKeyOf(key))
  const addresses = await server.terminal.step(`the network ${suffix} is created`, async () => {
    const { privateKey } = await openKeyFile(server.keyFile)
    const name = options.as ?? hostname().slice(0, 64)
    const draft = `${folder}.new`
    await rm(draft, { recursive: true, force: true })
    // Containers repeat this command at each start, and their edge must not load the EVM into its main thread.
    const { createChain } = await import('../../../registry-contract/built-in/io/create-chain.ts')
    const created = await createChain({
      folder: draft,
      suffix,
      key,
      privateKey,
      name,
      place,
      invitations,
      changes,
    })
    await flushTree(draft)
    await rename(draft, folder)
    await syncFolder(dirname(folder))
    return created
  })
  const [edge, publisher, administrator] = invitations.map(one => {
    const defaults = one.role === 'edge' ? edgeDefaultsOf(settings) : noEdgeDefaults
    return formatInvitation({
      ...one,
      ...defaults,
      chainId: addresses.chainId,
      chain: chainOf(addresses),
      edges: [place],
    })
  })
  await server.finish(addresses, prepared, true, {
    fields: { invitations: { edge, publisher, administrator } },
    print({ line, paint }) {
      for (const [where, command] of [
        ['On each other server', `sudo inxt edge join ${edge}`],
        ['For each colleague who publishes', `inxt network join ${publisher}`],
      ] as const)
        line(`\n  ${where}, run:\n\n    ${paint('cyan', command)}`)
      // Scripts take the one line with `network join` from this output.
      line(`\n  To administer the network from your own laptop, run the second command with this invitation:`)
      line(`\n    ${paint('cyan', administrator!)}`)
      line(
        `\n  Keep the invitations secret. They last ${hours} hours. The third is for one use, the others for ${uses}.`,
      )
    },
  })
}

/** `invitation` is the key of the invitation for the first administrator. */
function initialChanges(invitation: string): TeamChange[] {
  return [
    { kind: 'founded', administrators: [] },
    { kind: 'invited', key: invitation, role: 'administrator', sites: 'all' },
  ]
}

function requireSuffix(typed: string): string {
  const suffix = requireDomain(typed)
  if (suffix.includes('.') && settingDefinitions['edge.suffix'].pattern.test(suffix)) return suffix
  throw new Fault('input/invalid', `--domain: ${suffix} cannot be the suffix of a network`, {
    hint: 'Use a domain of yours with at most 180 characters, such as cdn.example.org.',
  })
}
