import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../base/random.ts'
import { agreedShares } from '../client/checks/named-edges.ts'
import { SiteEdges } from './site-edges.ts'

const all = [...'abc'].map(address => ({ address }))

/** Each answer has a character for each edge: its share. */
function sharesOf(answers: readonly string[]) {
  const candidateOf = (vote: string, i: number) => ({ ...all[i]!, share: Number(vote) })
  return agreedShares(answers.map(votes => [...votes].map(candidateOf)))
}

test('the resolver names the near edges that most name servers name', async () => {
  let [now, answers, questions] = [0, [] as string[], 0]
  const edges = new SiteEdges({
    all: () => all,
    near: () => all.slice(0, 2),
    async ask() {
      questions++
      return sharesOf(answers)
    },
    now: () => now,
    random: seededRandom(1),
  })
  const rows: [answers: string[], named: string][] = [
    [[], 'ab'],
    [['100', '111', '111'], 'ab'],
    [['100', '111'], 'ab'],
    [['111', '011', '011'], 'b'],
    [[], 'b'],
    [['001', '001'], 'c'],
  ]
  for (const [given, named] of rows) {
    answers = given
    now += 20_000
    await Promise.all([edges.load('shop'), edges.load('shop')])
    await edges.load('shop')
    assert.equal(
      edges
        .of('shop')
        .map(({ address }) => address)
        .join(''),
      named,
      `${given}`,
    )
  }
  assert.equal(questions, rows.length)
})
