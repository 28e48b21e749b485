// Queries for random names, which no answer cache has.

import { types } from '../../../resolver/wire/codes.ts'
import { encodeMessage } from '../../../resolver/wire/message.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { edgeFor, type Misuse, siteHost } from './network.ts'
import { openUdpClient } from './udp-client.ts'
import { atRate } from './visitors.ts'

const queriesPerS = 2000
const digits = 8
/** After the header and the length of the label. */
const labelAt = 13

export async function floodQueries({ target, address, signal, count }: Misuse): Promise<void> {
  const socket = await openUdpClient(address)
  const template = Buffer.from(
    encodeMessage({
      id: 1,
      flags: 0,
      answers: [],
      authorities: [],
      additionals: [],
      questions: [{ name: parseName(`${'0'.repeat(digits)}.${siteHost}`), type: types.A, class: 1 }],
    }),
  )
  await atRate(queriesPerS * target.rate, signal, number => {
    const query = Buffer.from(template)
    query.write(`${number}`.padStart(digits, '0'), labelAt, 'latin1')
    const edge = edgeFor(target.network.edges, number)
    socket.send(query, edge.dnsPort, edge.address)
    count()
  })
  socket.close()
}
