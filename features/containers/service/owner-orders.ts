// The owner's orders to start, stop or restart services, as a kind in the table of signed statements.
//
// Every edge stores them, so a stop outlasts a restart of the edge and a move to another machine. An order names the
// published version. The next one starts all services again, as `docker compose up` does.

import { Fault } from '../../../base/fault.ts'
import { isJustSigned, skewsMsMax } from '../../../base/signed-texts.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import { signerOfText } from '../../../registry-contract/signed/signed-text.ts'
import type { Host } from '../../../services/host.ts'
import { hostingApi, orderText, type ServiceOrder } from '../api.ts'
import { type FindApplication, requireApplication } from './applications.ts'

export interface ServiceOrders {
  readonly routes: Routes
  /** Returns the orders for the published version, the newest one last. */
  of(name: string): readonly ServiceOrder[]
  isIntact(): boolean
}

/** Only the route knows the scopes of a deploy key. So edges accept any publisher, who could unpublish it too. */
const actions = ['command', 'publish'] as const

export async function openServiceOrders(host: Host, find: FindApplication): Promise<ServiceOrders> {
  const { sites, networkId, date } = host
  const signerOf = (name: string, order: ServiceOrder) =>
    signerOfText(orderText(networkId, name, order), order.signature)
  const applies = (name: string, { root }: ServiceOrder): boolean => (sites.rootOf(name) ?? root) === root
  const orders = await host.statements.open<ServiceOrder>({
    name: 'orders',
    schema: hostingApi.order.body,
    subjectOf: ({ service }) => service,
    judge(name, order, known) {
      if (order.root !== sites.rootOf(name) || order.at > date() + skewsMsMax['order for services'])
        return 'old'
      if (known?.root === order.root && byDate(order, known) <= 0) return 'old'
      const signer = signerOf(name, order)
      if (actions.some(action => sites.may(signer, action, name))) return 'new'
      if (actions.some(action => sites.hasEverActed(signer, name, action))) return 'unproven'
      throw new Fault('access/denied', `the order is not signed by a key that may run commands in ${name}`)
    },
    isNeeded: applies,
  })
  // A rollback must not bring an earlier stop back.
  sites.onChange(names => {
    for (const name of names)
      for (const order of orders.of(name)) if (!applies(name, order)) orders.delete(name, order)
  })
  const of = (name: string): ServiceOrder[] =>
    orders
      .of(name)
      .filter(order => applies(name, order))
      .sort(byDate)
  const routes = serve(hostingApi.order, async ({ params: { name }, body: order, signal }) => {
    await host.access.require(signerOf(name, order), 'command', name)
    const { root, application } = await requireApplication(find, name, signal)
    const names = application.services.map(service => service.name)
    if (order.service !== '' && !names.includes(order.service))
      throw new Fault('input/invalid', `${name} has no service ${order.service}, but ${names.join(', ')}`)
    if (order.root !== root)
      throw new Fault('app/failed', `another version of ${name} was published meanwhile`, {
        hint: 'Try again.',
      })
    const isOverruled = of(name).some(one => ['', order.service].includes(one.service) && one.at > order.at)
    const isLast = order.service !== '' || of(name).every(({ at }) => at <= order.at)
    if (!isJustSigned('order for services', order.at, date()) || isOverruled || !isLast)
      throw new Fault('access/denied', 'the order is not the latest one: is one of the clocks wrong?')
    orders.add(name, order)
    await Promise.all([orders.saved(), orders.spread(name, order)])
    return {}
  })
  return { routes, of, isIntact: () => orders.isIntact() }
}

function byDate(a: ServiceOrder, b: ServiceOrder): number {
  return a.at - b.at || Number(a.signature > b.signature) - Number(a.signature < b.signature)
}
