// The devices that have sent queries, each of which can become a client with one click.

import type { ResponseOf } from '../../../base/api/route.ts'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { Device } from '../../../local-resolver/api/history.ts'
import type { resolverApi } from '../../../local-resolver/api/routes.ts'
import type { EditableSettings } from '../../../local-resolver/api/settings.ts'
import { Problem } from '../controls/states.tsx'
import { useAnswer } from '../use-polling.tsx'
import { onForm, useChange, usePage } from './page-state.tsx'

type Clients = EditableSettings['clients']

const nameLengthMax = 60
const addressesShown = 3

export function Devices({ clients }: { readonly clients: Clients }) {
  const { status, round } = usePage()
  const { answer, problem, retry } = useAnswer<ResponseOf<typeof resolverApi.devices>>('/devices', '', round)
  const none =
    status.configuration.queryLog === 'clients'
      ? 'No device has sent a query yet.'
      : 'Devices appear here while the query log includes clients. You can switch that on under Queries.'
  // Rows that move would put another device under the pointer.
  const devices = answer?.devices.toSorted((a, b) =>
    keyOf(a).localeCompare(keyOf(b), 'en', { numeric: true }),
  )
  return (
    <section class="wide" aria-label="Devices">
      <h2>Devices that use this resolver</h2>
      <Problem text={problem || answer?.problems.join('; ')} retry={retry} />
      <table>
        <thead>
          <tr>
            <th>Device</th>
            <th class="optional">Last query</th>
            <th>Client</th>
          </tr>
        </thead>
        <tbody>
          {devices?.map(device => (
            <DeviceRow key={keyOf(device)} device={device} clients={clients} />
          ))}
        </tbody>
      </table>
      {devices?.length === 0 && <p class="none">{none}</p>}
    </section>
  )
}

const keyOf = ({ addresses }: Device): string => addresses.toSorted()[0]!

function DeviceRow({ device, clients }: { readonly device: Device; readonly clients: Clients }) {
  const { name, addresses, hardware, label, lastAt } = device
  const shown = [...addresses.toSorted().slice(0, addressesShown), hardware].filter(Boolean)
  return (
    <tr>
      <td class="breaks">
        {name && <div>{name}</div>}
        <span class={name && 'soft'}>{shown.join(', ')}</span>
      </td>
      <td class="optional">{lastAt === null ? 'before the last start' : agoText(lastAt)}</td>
      <td class="breaks">
        {label || <AddClient device={device} clients={clients} />}
        <Problem text={gapText(device, clients)} />
      </td>
    </tr>
  )
}

/** A client that is named by its IPv4 address loses its rules whenever the device asks over IPv6. */
function gapText({ addresses, hardware }: Device, clients: Clients): string | undefined {
  const client = clients.find(one => one.addresses.some(address => addresses.includes(address)))
  if (client === undefined) return undefined
  const listed = client.addresses.map(address => address.toLowerCase().replaceAll('-', ':'))
  if (listed.some(address => address === hardware || address.includes('/'))) return undefined
  const missed = addresses.find(address => !listed.includes(address.replace(/%.*/, '')))
  return missed && `The rules of ${client.name} miss ${missed}. Add ${hardware} to its addresses.`
}

/** The MAC address is preferred, because it covers IPv6 and the next lease. */
function AddClient({ device, clients }: { readonly device: Device; readonly clients: Clients }) {
  const change = useChange()
  const add = onForm(field => {
    const addresses = device.hardware === '' ? device.addresses : [device.hardware]
    return change.run('/settings', {
      clients: [...clients, { name: field('name').trim(), addresses }],
      expected: { clients },
    })
  })
  return (
    <>
      <form class="add-client" onSubmit={add}>
        <input
          name="name"
          aria-label={`Client name for ${keyOf(device)}`}
          defaultValue={device.name.slice(0, nameLengthMax)}
          maxLength={nameLengthMax}
          placeholder="Name"
          required
        />
        <button type="submit" aria-label={`Add ${keyOf(device)} as a client`} disabled={change.isRunning}>
          Add
        </button>
      </form>
      <Problem text={change.problem} />
    </>
  )
}
