// `inxt network create --chain`: creates an open network on a public chain. It is `inxt network deploy` with a default
// for every choice, and runs on the creator's own machine, because the creator's key does not belong on a server.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { addNetwork, useNetwork } from '../../../client/io/network-list.ts'
import { openEndpoints } from '../../../client/wallet/chain-access.ts'
import { publicChains } from '../../../registry-contract/deployment/known-chains.ts'
import { createChain } from '../../../registry-contract/io/chain-endpoint.ts'
import { defaultWalletFile, readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { requireSuffix } from '../../../registry-contract/names/label.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { deployNetwork } from '../contracts/deploy.ts'

interface OpenOptions {
  chain?: string
  domain: string
  rpc?: string
  publicRpc?: string
  wallet?: string
  passphraseFile?: string
  yes: boolean
  json: boolean
}

/** The premium of a released name starts at a fiftieth of this (deployment/parameters.ts). */
const supplyInxt = 50_000_000

export async function createOpenNetwork(options: OpenOptions): Promise<void> {
  const suffix = requireSuffix(options.domain)
  const [chainId, { name: chain, publicRpc }] = chainNamed(options.chain)
  const creator = await creatorOf(options.wallet ?? defaultWalletFile())
  const rpc = options.rpc ?? publicRpc!
  const sharedRpc = options.publicRpc ?? publicRpc!
  await requireChain(rpc, chainId, chain!)
  const { addresses, file, profile } = await deployNetwork({
    ...options,
    rpc,
    publicRpc: sharedRpc,
    suffix,
    out: join(settingsFolder(), 'deployments', suffix),
    supply: supplyInxt,
    holder: creator,
    governor: creator,
    treasury: creator,
    replace: false,
  })
  const { name } = await addNetwork(profile, { rpc })
  await useNetwork(name)
  if (options.json) return printJson({ name, file, profile, ...addresses })
  const { line, paint } = createTerminal()
  line(`\n  ${suffix} is on ${chain}, and commands use it now. Your wallet has all INXT and all powers.`)
  line(`\n  1. Copy the profile to each server: ${paint('cyan', profile)}`)
  line('  2. There, run: sudo inxt edge join FILE')
  line(`     The profile names the endpoint ${sharedRpc}. Add --rpc URL for another one.`)
  line(
    '  3. Here, send each edge the funds that it asks for: inxt wallet send ADDRESS AMOUNT --currency inxt',
  )
  line('  4. When the edges run, enter these records in the parent zone: inxt network delegation')
  line('     Edges come and go, so let a timer keep the records with its option --update or --check.\n')
}

function chainNamed(name: string | undefined): (typeof publicChains)[number] {
  const found = publicChains.find(([, chain]) => chain.name === name)
  if (found !== undefined) return found
  const what =
    name === undefined
      ? '--rpc, --public-rpc and --wallet need --chain'
      : `--chain: there is no chain ${JSON.stringify(name)}`
  throw new Fault('input/invalid', what, {
    hint: `Use one of ${publicChains.map(([, chain]) => chain.name).join(', ')}, or \`inxt network deploy\`.`,
  })
}

async function creatorOf(file: string): Promise<string> {
  const isThere = existsSync(file)
  const address = isThere ? await readWalletAddress(file) : undefined
  if (address !== undefined) return address
  throw new Fault(
    'config/unreadable',
    isThere ? `${file} is not an encrypted wallet` : `there is no wallet in ${file}`,
    {
      meaning: 'A network on a public chain needs a wallet with some ETH, which pays for its contracts.',
      hint: 'Create one with `inxt wallet new`, and run this command again to see the cost.',
    },
  )
}

async function requireChain(urls: string, chainId: number, name: string): Promise<void> {
  const endpoints = openEndpoints(urls)
  try {
    const found = await createChain(endpoints[0]!).chainId()
    if (found !== chainId)
      throw new Fault(
        'chain/mismatch',
        `${endpoints[0]!.host} is chain ${found}, and ${name} is ${chainId}.`,
        {
          meaning: 'The endpoint belongs to another chain. Nothing was sent.',
          hint: 'Correct --chain or --rpc.',
        },
      )
  } finally {
    await Promise.all(endpoints.map(endpoint => endpoint.close()))
  }
}
