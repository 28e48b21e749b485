// `inxt network join`: makes this machine a publisher of a private network, and chooses that network for all commands.

import { hostname } from 'node:os'
import { InvitingNetwork } from '../../../client/io/join-network.ts'
import {
  memberKeyFile,
  requireNetworkName,
  saveNetwork,
  useNetwork,
} from '../../../client/io/network-list.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { readInvitation } from './read-invitation.ts'

interface JoinOptions {
  name?: string
  as?: string
  json: boolean
}

export async function networkJoin(typed: string, options: JoinOptions): Promise<void> {
  await using network = await InvitingNetwork.open(await readInvitation(typed))
  const { addresses, edges } = network
  const { suffix } = addresses
  const name = requireNetworkName(options.name ?? suffix)
  const keyFile = memberKeyFile(addresses)
  const member =
    options.as ?? `${process.env['USER'] ?? process.env['USERNAME'] ?? 'user'}@${hostname()}`.slice(0, 40)
  const { account, isNew } = await network.join(keyFile, 'publisher', member)
  await saveNetwork(name, { rpc: network.urls, addresses, edges, walletFile: '' })
  await useNetwork(name)
  if (options.json) return printJson({ name, suffix, account, keyFile, isNew })
  const { line, paint } = createTerminal()
  line(isNew ? `\n  You have joined ${suffix} as ${member}.` : `\n  You are a member of ${suffix} already.`)
  line(`  Your key is in ${keyFile}. It owns your names, so keep a copy of it.`)
  line(`\n  ${paint('cyan', 'inxt publish ./site mysite')} puts a folder at https://mysite.${suffix}/\n`)
}
