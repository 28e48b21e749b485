// The settings of the local resolver that its page can change, and their routes.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'

export const bytesMax = 512 * 1024

export const entriesMax = { lines: 5000, lists: 1000, services: 500, schedules: 30, clients: 200 } as const

export const line = v.pipe(v.string(), v.maxLength(2000), v.regex(/^[^\n\r]*$/, 'must be one line'))
const lines = v.pipe(v.array(line), v.maxLength(entriesMax.lines))
const lists = v.pipe(v.array(line), v.maxLength(entriesMax.lists))

/** Identifiers of the list that the setting `serviceList` names, such as `tiktok`. */
const services = v.pipe(v.array(line), v.maxLength(entriesMax.services))

export const weekdays = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const
const timeOfDay = v.pipe(
  v.string(),
  v.regex(/^(([01]?\d|2[0-3]):[0-5]\d|24:00)$/, 'must be a time such as 21:30'),
)

/** Blocking between `from` and `to` on each of `days`. If `to` is not after `from`, it is on the next day. */
const schedule = v.strictObject(
  {
    days: v.optional(v.pipe(v.array(v.picklist(weekdays)), v.minLength(1), v.maxLength(7)), () => [
      ...weekdays,
    ]),
    from: timeOfDay,
    to: timeOfDay,
    /** Blocks everything but the names of the home and the exceptions in `rules`. */
    blockAll: v.optional(v.boolean()),
    blockServices: v.optional(services),
    rules: v.optional(lines),
  },
  'is not valid: a schedule has from and to, and may have days, blockAll, blockServices and rules',
)
const schedules = v.pipe(v.array(schedule), v.maxLength(entriesMax.schedules))

const client = v.strictObject(
  {
    name: v.pipe(line, v.minLength(1), v.maxLength(60)),
    addresses: v.pipe(lists, v.minLength(1)),
    usesCommonLists: v.optional(v.boolean(), true),
    block: v.optional(lists, []),
    rules: v.optional(lines, []),
    unblock: v.optional(lists),
    /** Overrides the common switch. */
    safeSearch: v.optional(v.boolean()),
    /** With false, the common `blockServices` do not apply, nor those of the common schedules. */
    usesCommonServices: v.optional(v.boolean()),
    blockServices: v.optional(services),
    schedules: v.optional(schedules),
  },
  'is not valid: a client has a name and addresses, and may have usesCommonLists, block, unblock, rules, ' +
    'safeSearch, usesCommonServices, blockServices and schedules',
)

/** Settings of the configuration file that the page can change. */
export const editableSettings = v.object({
  block: lists,
  unblock: lists,
  /** Entries of `block` and `unblock`, also of a client, that are switched off. */
  disabledLists: lines,
  safeSearch: v.boolean(),
  blockServices: services,
  schedules,
  /** IANA name of the time zone of schedules. Empty for that of the machine. */
  timeZone: v.string(),
  forward: v.pipe(v.array(v.string()), v.maxLength(1000)),
  rules: lines,
  localRecords: lines,
  clients: v.pipe(
    v.array(client),
    v.maxLength(entriesMax.clients),
    v.check(all => new Set(all.map(({ name }) => name)).size === all.length, 'must have different names'),
  ),
  queryLog: v.picklist(['off', 'names', 'clients']),
})

const someSettings = v.partial(editableSettings)

export const settingsRoutes = defineRoutes({
  settings: {
    method: 'GET',
    path: '/settings',
    summary: 'Returns the settings that the page can change.',
    caller: 'anybody',
    response: editableSettings,
  },
  changeSettings: {
    method: 'POST',
    path: '/settings',
    summary: 'Applies the given settings, and saves them in the configuration file.',
    caller: 'anybody',
    bytesMax: 2 * bytesMax,
    body: v.strictObject(
      {
        ...someSettings.entries,
        expected: about(v.optional(someSettings), 'If a setting no longer has this value, nothing is saved.'),
      },
      'cannot be changed here',
    ),
    response: editableSettings,
  },
})

export type EditableSettings = Infer<typeof editableSettings>
export type Client = Infer<typeof client>
export type Schedule = Infer<typeof schedule>
