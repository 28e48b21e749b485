// `inxt app start`, `stop` and `restart`.

import type { ServiceOrder } from '../../../base/api/hosting.ts'
import { orderServices } from '../../../client/applications/order-services.ts'
import { type AccountOptions, findEdges, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'
import { refuseEarly } from '../refuse-early.ts'

interface OrderOptions extends AccountOptions {
  readonly json: boolean
  readonly service?: string
  readonly timeout: number
}

const done = { start: 'started', stop: 'stopped', restart: 'restarted' }

export async function appOrder(
  action: ServiceOrder['action'],
  name: string,
  options: OrderOptions,
): Promise<void> {
  await refuseEarly(options, 'command', name)
  const { service, json, timeout } = options
  const network = await findEdges(options)
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  const terminal = json ? quiet : createTerminal()
  const what = service === undefined ? name : `the service ${service} of ${name}`
  terminal.line()
  const { machines } = await terminal.step(`${what} is ${done[action]}`, () =>
    orderServices(action, { network, chain, wallet, name, service, deadlineMs: 1000 * timeout }),
  )
  if (json) return printJson({ name, action, machines })
  const start = `inxt app start ${name}${service === undefined ? '' : ` --service ${service}`}`
  if (action === 'stop') terminal.line(`\n  It stays stopped until the next deployment, or until: ${start}`)
  terminal.line()
}
