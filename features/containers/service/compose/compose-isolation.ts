// Finds the protection that Docker's networks and a reverse proxy give to services, and that a machine does not give.

import { isObject } from '../../../../base/is-object.ts'
import { type ComposeObject, entriesOf, isOn, tableOf } from './compose-values.ts'

export interface LostIsolation {
  /** Path of the key in the file. */
  readonly name: string
  readonly what: string
  readonly advice: string
}

/** Labels and variables by which Traefik, caddy-docker-proxy and nginx-proxy restrict access. */
const accessLabel =
  /^(traefik.*middlewares.*(auth|(allow|white)list)|caddy.*((basic|forward)_?auth|remote_ip)|NETWORK_ACCESS=int)/i

const listed = (value: unknown): string[] =>
  isObject(value)
    ? Object.entries(value).map(entry => entry.join('='))
    : entriesOf(value).map(entry => `${entry}`)

function networksOf(service: unknown): string[] {
  const { networks } = tableOf(service)
  const names = isObject(networks) ? Object.keys(networks) : listed(networks)
  return names.length === 0 ? ['default'] : names
}

/** `services` are those that start. */
export function* findLostIsolation(
  root: ComposeObject,
  services: readonly (readonly [name: string, keys: unknown])[],
): Generator<LostIsolation> {
  const members = services.map(([name, keys]) => ({ name, networks: networksOf(keys) }))
  const [separated] = members.flatMap(one =>
    members
      .filter(other => !other.networks.some(network => one.networks.includes(network)))
      .map(other => `${one.name} could reach ${other.name}`),
  )
  if (separated !== undefined)
    yield {
      name: 'networks',
      what: `All services share one network here, so ${separated}`,
      advice: 'Check that each service asks its clients for a password.',
    }
  const isInternal = (network: string): boolean =>
    isOn(tableOf(tableOf(root['networks'])[network])['internal'])
  for (const [name, keys] of services) {
    if (networksOf(keys).every(isInternal))
      yield {
        name: `services.${name}.networks`,
        what: `No network is internal here, so ${name} could reach the Internet`,
        advice: 'To prevent that, use machines with the setting hosting.internet=off.',
      }
    const { labels, environment, deploy } = tableOf(keys)
    if ([labels, environment, tableOf(deploy)['labels']].flatMap(listed).some(one => accessLabel.test(one)))
      yield {
        name: `services.${name}.labels`,
        what: `No reverse proxy reads the access rules of ${name} here`,
        advice: 'Write them as "access" in _proxy.json, beside the Compose file.',
      }
  }
}
