// The route at which an owner learns what has become of the edges that a site trusts or a zone admits.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, type Infer } from '../../../base/schema.ts'

export const listsMax = 64

const admittedList = v.object({
  zone: v.pipe(v.string(), v.regex(/^[\w./-]{1,253}$/)),
  isFile: about(v.boolean(), 'Whether the owner signs the zone, so that its addresses are fixed.'),
  site: about(
    v.optional(v.picklist(['signed', 'inherited'])),
    'Set for the trusted edges of the site `zone`: from its list, or those of the upgrade if it has none.',
  ),
  count: about(v.number(), 'The number of admitted edges.'),
  gone: about(
    v.array(
      v.object({
        edge: about(v.pipe(v.string(), v.regex(/^[0-9a-fx.]{0,66}$/)), 'Its address, or else its key.'),
        why: v.picklist(['left', 'down', 'moved']),
      }),
    ),
    'The admitted edges that get no visitors. `left` includes a lapsed entry.',
  ),
  hasAddresses: about(v.boolean(), 'Whether the list admits whoever has a certain address.'),
})

export type AdmittedList = Infer<typeof admittedList>

export const admittedEdgeApi = defineRoutes({
  lists: {
    method: 'GET',
    path: '/inxt/admitted-edges',
    summary:
      'Returns the state of the edges that a domain, or a site and its domains, admit on an open network.',
    caller: 'anybody',
    rate: { perS: 5, burst: 50 },
    query: v.object({
      name: about(v.pipe(v.string(), v.maxLength(253)), 'A domain, or the name of a site.'),
    }),
    response: v.object({ lists: about(v.array(admittedList), 'Zones that admit all edges are left out.') }),
  },
})
