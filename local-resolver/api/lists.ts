// The state of the local resolver's lists, and the routes that update and switch them.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'
import { bytesMax, line } from './settings.ts'

const listState = v.object({
  file: v.string(),
  title: about(v.optional(v.string()), 'The name that the list gives itself.'),
  kind: v.string(),
  names: v.number(),
  ignored: v.number(),
  firstIgnored: v.optional(v.object({ line: v.number(), text: v.string() })),
  problem: about(v.optional(v.string()), 'The reason why the list is out of date.'),
  bytes: v.optional(v.number()),
  updatedAt: about(v.optional(v.number()), 'The last change of the file or of its downloaded copy.'),
  checkedAt: about(v.optional(v.number()), 'The last time that the server sent or confirmed the list.'),
  isDisabled: v.optional(v.boolean()),
  isPending: about(
    v.optional(v.boolean()),
    'The list is not in force, because it has not been downloaded yet.',
  ),
})

export const listStates = about(
  v.array(listState),
  'The files of the user, with the number of names and of ignored lines.',
)

const listUpdate = v.object({ ...listState.entries, result: v.picklist(['updated', 'unchanged', 'failed']) })

export const listRoutes = defineRoutes({
  updateLists: {
    method: 'POST',
    path: '/lists/update',
    summary:
      'Updates the list with this path, URL, file name or title, or all lists. Answers when they are in force.',
    caller: 'anybody',
    bytesMax,
    body: v.object({ list: v.optional(line) }),
    response: v.object({ lists: v.array(listUpdate) }),
  },
  switchList: {
    method: 'POST',
    path: '/lists/switch',
    summary: 'Switches a block or allow list off or on, for all clients.',
    caller: 'anybody',
    bytesMax,
    body: v.object({ list: line, isDisabled: v.boolean() }),
    response: v.object({}),
  },
})

export type ListState = Infer<typeof listState>
export type ListUpdate = Infer<typeof listUpdate>
