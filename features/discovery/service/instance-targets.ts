// Makes registered services targets of services/health/.

import { hash } from 'node:crypto'
import { readCheck } from '../../../base/health-checks/check-definition.ts'
import { failing, healthy, notChecked } from '../../../base/health-checks/check-results.ts'
import { basicServiceCheckPattern } from '../../../overlay/records/dns-sd-registration.ts'
import { hostLabelOf } from '../../../resolver/zone/dns-sd-records.ts'
import { checkOfServer, type ServerAccess } from '../../../services/health/server-target.ts'
import type { Target, Verdict } from '../../../services/health/target.ts'
import type { Peer } from '../../../services/host.ts'
import { type Instance, isTunnelCheck, serviceOf } from './instance.ts'

export interface ServiceSurroundings extends ServerAccess {
  readonly suffix: string
  readonly members: readonly Peer[]
  /** The setting that `permits` follows. */
  readonly privateNetworks: string
}

/** A machine that checks its service itself renews the lease at least this often. */
export const heartbeatMs = 30_000

export const portUnchecked = notChecked('its public port is not checked, because its checks are off')

export const isTunnelled = ({ isTied, check }: Instance): boolean => isTied && isTunnelCheck(check)

/** Equal for instances that clients cannot tell apart. */
export const endpointOf = ({ domain, type, id }: Instance): string => `${domain} ${type} ${id}`

/** Machines behind a tunnel all have the address of its edge, so only their keys differ. */
export const machineOf = (instance: Instance): string =>
  isTunnelled(instance) ? `${endpointOf(instance)} ${instance.publisher}` : endpointOf(instance)

const checkIds = new WeakMap<Instance, string>()

/**
 * Returns the key of the target. The id of an instance omits its domain, type and check, so the tunnels of two sites
 * may share it.
 */
export function checkIdOf(instance: Instance): string {
  const { id, check } = instance
  const checkId =
    checkIds.get(instance) ?? hash('sha256', `${machineOf(instance)} ${check}`).slice(0, id.length)
  checkIds.set(instance, checkId)
  return checkId
}

/** Each renewal of a lease lists all targets again. */
const targets = new WeakMap<
  Instance,
  Pick<ServiceSurroundings, 'members' | 'privateNetworks'> & { target: Target }
>()

export const hasHeartbeat = ({ sequence, expiresAt }: Pick<Instance, 'sequence' | 'expiresAt'>): boolean =>
  expiresAt - sequence <= heartbeatMs

/** The check of a tunnel ends with its name, which for TCP and for origins begins with a sign (api.ts). */
const isWebTunnel = ({ isTied, check }: Instance): boolean => isTied && !/\/[-_][^/]*$/.test(check)

export function serviceTargets(instances: readonly Instance[], around: ServiceSurroundings): Target[] {
  const isChecked = (one: Instance): boolean =>
    one.check !== 'none' || one.state === 'critical' || (hasHeartbeat(one) && !one.isTied)
  const spares = new Set(instances.filter(one => !isChecked(one) && one.state === 'passing').map(serviceOf))
  const { members, privateNetworks } = around
  return instances.filter(isChecked).map(instance => {
    const hasSpare = spares.size > 0 && spares.has(serviceOf(instance))
    const known = targets.get(instance)
    const isCurrent = known?.members === members && known.privateNetworks === privateNetworks
    if (isCurrent && known.target.hasUncheckedSpare === hasSpare) return known.target
    const target = targetOf(instance, around, hasSpare)
    targets.set(instance, { members, privateNetworks, target })
    return target
  })
}

function targetOf(instance: Instance, around: ServiceSurroundings, hasUncheckedSpare: boolean): Target {
  const { id, site, domain, name, hosts, port, isTied, allow } = instance
  const key = checkIdOf(instance)
  const label = hostLabelOf(name)
  const host = label === undefined ? undefined : `${label}.${domain}.${around.suffix}`
  const carrier = isTied ? around.members.find(({ peer }) => peer === instance.edge) : undefined
  // A tunnel is checked at the HTTP port of its edge, which knows it by the path.
  const server = { addresses: hosts, port: carrier?.httpPort ?? port, host: isTied ? undefined : host }
  const access = isTunnelled(instance) ? tunnelAccess(instance, carrier, around) : around
  return {
    key,
    about: {
      kind: 'service',
      site,
      name: host ?? `${name} in ${domain}`,
      target: `${hosts[0]!.includes(':') ? `[${hosts[0]}]` : hosts[0]}:${port}`,
      check: instance.check === 'none' ? 'by its machine' : instance.check,
      ...(isWebTunnel(instance) && { isTunnel: true }),
      ...(allow.length > 0 && { isPrivate: true }),
    },
    group: serviceOf(instance),
    hasUncheckedSpare,
    given: isTied && !carrier ? notChecked('its edge is offline') : verdictOfMachine(instance, access),
    // The edges of all releases must choose the same observers.
    observerKey: basicServiceCheckPattern.test(instance.check) ? id : undefined,
    ...checkOfServer(server, readCheck(instance.check) ?? { protocol: 'tcp' }, access),
  }
}

/** Asks the edge of a tunnel about one machine. */
function tunnelAccess(
  { publisher, port }: Instance,
  carrier: Peer | undefined,
  { permits, probe }: ServerAccess,
): ServerAccess {
  return {
    permits: address => address === carrier?.address || permits(address),
    async probe(server, check) {
      const path = `${check.path}?machine=${publisher}`
      const result = await probe(server, { ...check, path })
      if (result.state !== 'healthy' || port === server.port) return result
      const ofPort = await probe(server, { ...check, path: `${path}&port=open` })
      if (ofPort.state !== 'failing' || ofPort.isTimeout) return ofPort
      const ofBlock = await probe(server, { ...check, path: `${path}&port=blocked` })
      if (ofBlock.state === 'failing' && !ofBlock.isTimeout) return portUnchecked
      // A firewall may admit the clients and not the machine, so this is no reason to end the service.
      return notChecked(`port ${port} does not answer its machine: open it in the firewall of the edge`)
    },
  }
}

/** Returns undefined if the edges decide. */
function verdictOfMachine(instance: Instance, { permits }: ServerAccess): Verdict | undefined {
  if (instance.state === 'maintenance') return notChecked('it is in maintenance')
  if (instance.state === 'critical') return failing('its machine reports that its check fails')
  const isBeyondEdges = instance.check === 'none' || (hasHeartbeat(instance) && !instance.hosts.some(permits))
  return isBeyondEdges ? healthy : undefined
}
