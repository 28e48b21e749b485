import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Parent } from './ask-parent.ts'
import { outageOf } from './release-outage.ts'

const atEdges = { isClear: true, isDelegated: true, isServed: true }
const elsewhere = { ...atEdges, isDelegated: false }
const unanswered = { isClear: false, isDelegated: false, isServed: false }

function release(name: string, parent: Partial<Parent>, { force = false, label = '' } = {}) {
  const released = { claim: { name, owner: '0x1', isAdded: true as const }, label: label || undefined }
  return outageOf(released, parent as Parent, 'cdn.example.com', force)
}

test('the release of a delegated domain is an outage, with a command that undoes it', () => {
  assert.equal(release('2.0.192.in-addr.arpa', atEdges)?.undo, 'inxt domain add 2.0.192.in-addr.arpa')
  assert.equal(release('example.org', atEdges, { label: 'shop' })?.undo, 'inxt domain claim example.org shop')
  assert.equal(release('example.org', elsewhere), undefined)
  assert.equal(release('example.org', unanswered), undefined)
})

test('the domain with the name servers is released only after it has left, or by force', () => {
  assert.throws(() => release('example.com', atEdges), /name servers, and is delegated/)
  assert.throws(() => release('example.com', unanswered), /name servers, and may be delegated/)
  assert.match(release('example.com', atEdges, { force: true })!.what, /name servers of all domains/)
  assert.equal(release('example.com', elsewhere), undefined)
})
