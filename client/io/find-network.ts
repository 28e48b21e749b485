// Finds the network and the wallet file that the options of a command or of the dashboard name.
//
// The network is, in this order: --network, --data (a devnet's folder), INXT_NETWORK, that of INXT_KEY, that of the
// project (inxt.json), the one chosen by `inxt network use`, that of the edge in this container, the devnet in the
// folder .inxt, and the one that runs elsewhere. `--rpc`, `--addresses` and `--wallet` replace one part of it each; the
// first two together need no network.

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { Fault, withoutFault } from '../../base/fault.ts'
import { fromEnvironment, keyVariable, networkVariable } from '../../base/io/environment-variables.ts'
import { containerData, isInContainer } from '../../base/io/in-container.ts'
import { knowsOwnEdge } from '../../base/io/own-edge.ts'
import { offerWalletFile } from '../../registry-contract/built-in/io/offer-keys.ts'
import {
  defaultWalletFile,
  keyOfEnvironment,
  keyVariableFile,
} from '../../registry-contract/io/wallet/wallet-file.ts'
import type { KeyToken } from '../../registry-contract/signed/key-token.ts'
import {
  addressesOf,
  type Network,
  type NetworkEdge,
  profileName,
  readNetwork,
  withOwnRpc,
} from '../network/network-profile.ts'
import { projectFileName } from '../project/project-file.ts'
import { readProject } from '../project/read-project.ts'
import { useOwnEdgeFile } from '../server/own-edge-file.ts'
import type { Patience } from '../wallet/chain-access.ts'
import { currentNetwork, openDevnet, openNetwork, readProfile } from './network-list.ts'

export interface NetworkOptions {
  /** Name of an added network, a profile, or a devnet folder. */
  readonly network?: string
  /** Devnet folder. */
  readonly data?: string
  /** Several endpoints are separated by commas. */
  readonly rpc?: string
  /** File written by `inxt network deploy`. */
  readonly addresses?: string
  /** Bootstrap edges for a network without a profile. The rest come from the registry. */
  readonly knownEdges?: readonly NetworkEdge[]
  readonly patience?: Patience
}

interface WalletFileOption {
  readonly wallet?: string
}

/** The default data folder of `inxt devnet`. */
export const devnetFolder = '.inxt'

/**
 * With `--rpc` in place of the profile's endpoints, and `--addresses` in place of its contracts. Both together need no
 * profile. Faults: config/unreadable, state/broken.
 */
export async function findNetwork(options: NetworkOptions & WalletFileOption): Promise<Network> {
  const network = await withOptions(options)
  await offerWalletFile(network.addresses, walletFileOf(options, network))
  await findOwnEdge(network)
  return network
}

/** The profile of a server names the key in its data folder. Other machines do not load the settings of edges. */
async function findOwnEdge({ walletFile }: Network): Promise<void> {
  if (knowsOwnEdge()) return
  if (basename(walletFile) !== 'operator.json') return useOwnEdgeFile()
  const { ownSettings } = await import('../server/own-settings.ts')
  await ownSettings({ data: dirname(walletFile), json: false }).catch(withoutFault)
}

async function withOptions(options: NetworkOptions): Promise<Network> {
  if (options.addresses !== undefined) {
    const addresses = await addressesOf({ addressesFile: options.addresses })
    const { suffix } = addresses
    const network =
      options.rpc === undefined ? await findProfile(options) : unknownNetwork(options.knownEdges)
    return { ...withOwnRpc(network, options.rpc), suffix, addresses }
  }
  const network = await findProfile(options)
  return withOwnRpc(network, options.rpc)
}

function unknownNetwork(edges: readonly NetworkEdge[] = []): Network {
  return { version: 1, suffix: '', rpc: '', addressesFile: '', walletFile: '', edges, chainPid: 0 }
}

async function findProfile(options: NetworkOptions & WalletFileOption): Promise<Network> {
  const key = options.wallet === undefined ? await keyOfEnvironment() : undefined
  const network = await chooseProfile(options, key)
  if (key === undefined || key.suffix === network.suffix) return network
  throw new Fault(
    'config/invalid',
    `${keyVariable} is for .${key.suffix}, the network is .${network.suffix}`,
    {
      hint: `Select the right network with --network, or unset ${keyVariable}.`,
    },
  )
}

async function chooseProfile(
  { network, data, rpc }: NetworkOptions,
  key: KeyToken | undefined,
): Promise<Network> {
  const openNamed = rpc === undefined ? openNetwork : readProfile
  if (network !== undefined) return openNamed(network)
  if (data !== undefined) return readNetwork(data)
  const given = fromEnvironment(networkVariable)
  if (given) return openNamed(given)
  const project = await readProject()
  const openUsual = async (open = openNamed): Promise<Network> => {
    const name = project.network ?? (await currentNetwork())
    if (name !== undefined) return open(name)
    // The home folder of a container does not last, so its set-up saves no profile there.
    const hasOwnEdge = isInContainer() && existsSync(join(containerData, profileName))
    return hasOwnEdge ? readNetwork(containerData) : openDevnet(devnetFolder)
  }
  const found = await (key === undefined
    ? openUsual()
    : (await import('../keys/network-of-key.ts')).networkOfKey(key, openUsual))
  if (project.suffix === undefined || project.suffix === found.suffix) return found
  throw new Fault(
    'config/invalid',
    `${projectFileName} is for .${project.suffix}, the network is .${found.suffix}`,
    {
      hint: 'Select the right network with --network, or in the file.',
    },
  )
}

/** The network with all its edges. Faults as above, and chain/* if no edge is known either. */
export async function findEdges(options: NetworkOptions): Promise<Network> {
  const network = await findNetwork(options)
  const { withKnownEdges } = await import('./known-edges.ts')
  return withKnownEdges(network, options.patience)
}

/** Fault input/invalid for a token, which later errors would quote as the name of a file. */
export function walletFileOf({ wallet }: WalletFileOption, network?: Network): string {
  if (/^\s*inxtk1_[\w-]{50}/.test(wallet ?? ''))
    throw new Fault('input/invalid', '--wallet takes a file, and not the token of a key', {
      hint: `Put the token into the variable ${keyVariable}.`,
    })
  if (wallet !== undefined) return wallet
  return fromEnvironment(keyVariable) ? keyVariableFile : network?.walletFile || defaultWalletFile()
}
