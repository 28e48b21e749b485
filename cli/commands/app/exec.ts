// `inxt app exec`: runs a command in a container of an application, on a machine that runs it.

import { createHash } from 'node:crypto'
import { hostingApi } from '../../../base/api/hosting.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { PrivateEdges } from '../../../client/io/private-edges.ts'
import { commandRoot, encodeGrant, grantText } from '../../../registry-contract/signed/upload-grant.ts'
import { type AccountOptions, findEdges, openChainFor } from '../../open-chain.ts'
import { printJson, printWarning } from '../../terminal.ts'
import { readApplication } from './app.ts'

interface ExecOptions extends AccountOptions {
  json: boolean
  service: string
  machine?: string
}

const grantMs = 60_000
/** This is longer than the machine lets a command run. */
const timeoutMs = 70_000

/** The exit code is that of the command. */
export async function appExec(name: string, command: readonly string[], options: ExecOptions): Promise<void> {
  const network = await findEdges(options)
  const { machines } = await readApplication(network, name)
  const machine = machines.find(
    ({ edge, state }) => state === 'running' && (options.machine === undefined || edge === options.machine),
  )
  const edge = network.edges.find(({ address }) => address === machine?.edge)
  if (machine === undefined || edge === undefined)
    throw new Fault('app/failed', `${options.machine ?? 'no machine'} runs ${name} at the moment`, {
      hint: `See its machines: inxt app status ${name}`,
    })
  const body = { machine: machine.peer, service: options.service, command }
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  const root = commandRoot + createHash('sha256').update(JSON.stringify(body)).digest('hex')
  await using channel = await PrivateEdges.open(chain)
  const { edges, holder } = await channel.wayTo([edge], printWarning)
  const terms = { name, root, untilAt: Date.now() + grantMs, holder }
  const authorization = encodeGrant({ ...terms, signature: await wallet.sign(grantText(terms)) })
  const answer = await callEdge(edges[0]!, hostingApi.command, {
    params: { name },
    body,
    authorization,
    timeoutMs,
  })
  if (options.json) printJson({ edge: machine.edge, ...answer })
  else {
    process.stdout.write(answer.stdout)
    process.stderr.write(answer.stderr)
  }
  process.exitCode = answer.code
}
