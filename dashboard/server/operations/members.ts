// Operations on the members of a private network.

import * as v from 'valibot'
import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import { withWallet } from '../../../client/operations/signed-request.ts'
import { createDeviceLink, listDevices, revokeDevice } from '../../../client/team/devices.ts'
import { findMember } from '../../../client/team/members.ts'
import {
  consequencesOf,
  previewRemoval,
  type RemovalRequest,
  removalDigest,
  removeMember,
} from '../../../client/team/removal-requests.ts'
import {
  inviteMember,
  listChanges,
  listMembers,
  revokeInvitation,
  setRole,
} from '../../../client/team/team-requests.ts'
import { flag, listOf, reading, text, unconditional, whole } from './operation.ts'
import { replacement, reviewed } from './replacement.ts'

const name = text(400)
const roles = ['administrator', 'publisher', 'viewer'] as const
const names = v.optional(
  v.pipe(
    listOf(name),
    v.transform(list => omitEmpty(list)),
  ),
)
const number = v.optional(whole(0, 1_000_000))
const invitation = {
  role: v.picklist([...roles, 'edge']),
  sites: names,
  domains: names,
  hours: number,
  uses: number,
}
const id = v.pipe(v.string(), v.regex(/^[0-9a-f]{8}$/))
const removal = { member: name, heir: v.optional(name), keepsKeys: flag, stopsTransfers: flag }
const texts = v.array(v.string())

async function preview(request: RemovalRequest) {
  const removal = await previewRemoval(request)
  return { ...removal, digest: removalDigest(removal) }
}

function removeAsShown(request: RemovalRequest, onPlan: (plan: unknown) => void) {
  return removeMember({
    ...request,
    async approve(removal) {
      // The preview comes before the choice, and lists the services of kept keys too.
      const previewed = request.keepsKeys ? await previewRemoval({ ...request, keepsKeys: false }) : removal
      onPlan(consequencesOf(previewed))
      return true
    },
  })
}

export const memberOperations = {
  'member.list': reading({ input: {}, run: (_, { request }) => listMembers(request) }),
  'member.history': reading({
    input: { subject: v.optional(name), limit: whole(1, 1000) },
    run: (input, { request }) => listChanges({ ...input, ...request }),
  }),
  'member.setRole': replacement({
    input: {
      member: name,
      role: v.picklist(roles),
      sites: names,
      domains: names,
      allSites: flag,
    },
    shown: v.object({
      role: v.string(),
      sites: v.optional(v.union([v.literal('all'), texts])),
      domains: v.optional(texts),
    }),
    what: () => 'The role of this member',
    current: async ({ member }, request) => findMember((await listMembers(request)).members, member),
    run({ allSites, ...input }, { request }) {
      const sites = (input.sites ?? input.domains) === undefined ? 'keep' : input.sites
      return setRole({ ...input, ...request, askFirst: request.ask, sites: allSites ? 'all' : sites })
    },
  }),
  'member.invite': unconditional({
    input: invitation,
    run: (input, { request }) => inviteMember({ ...input, ...request }),
  }),
  'member.revokeInvitation': replacement({
    input: { id },
    shown: v.object({ usesLeft: v.number() }),
    what: ({ id }) => `The invitation ${id}`,
    current: async ({ id }, request) => (await listMembers(request)).invitations.find(one => one.id === id),
    run: (input, { request }) => revokeInvitation({ ...input, ...request }),
  }),
  'member.previewRemoval': reading({
    input: { member: name },
    run: (input, { request }) => preview({ ...input, ...request }),
  }),
  'member.remove': reviewed({
    input: removal,
    refusal: 'What ends with this member has changed since it was shown.',
    hint: 'Review it, and confirm again. `inxt network remove --yes` removes a member who keeps making changes.',
    run: (input, { request }, onPlan) => removeAsShown({ ...input, ...request }, onPlan),
  }),
  'device.link': unconditional({
    input: { member: v.optional(name) },
    run: (input, { request }) => createDeviceLink({ ...input, ...request }),
  }),
  'device.list': reading({ input: {}, run: (_, { request }) => listDevices(request) }),
  'device.revoke': replacement({
    input: { device: name, keepsLinked: v.optional(v.boolean()) },
    shown: v.object({ keys: texts, linkedDevices: texts }),
    what: () => 'The device',
    current: async ({ device }, request) => (await listDevices(request)).find(one => one.account === device),
    run: (input, { request }) => revokeDevice({ ...input, ...request }),
  }),
  'device.signOut': unconditional({
    input: {},
    run: async (_, { request }) =>
      revokeDevice({ ...request, device: await withWallet(request, async (_, { address }) => address) }),
  }),
}
