// The pages of a team at the network's own domain: stale forms, refusals, and tasks that need no terminal. They run on
// the network of another test file, which has the site `shop` and the domain example.test.
// biome-ignore-all lint/performance/useDomNodeTextContent: folded text must not count as shown

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join as joinPath } from 'node:path'
import { describe, test } from 'node:test'
import type { Page } from 'playwright-core'
import type { RecordList } from '../../client/domains/read-records.ts'
import { confirm, inspectWithPhone, visit } from '../e2e/owner-pages.ts'
import type { TeamNetwork } from '../e2e/team-network.ts'

export function describeTeamPages(
  network: () => TeamNetwork,
  openBrowser: (url: string) => Promise<Page>,
): void {
  describe('the pages of a team', () => {
    let eve: Page
    let carl: Page
    const onServer = <T>(line: string) =>
      network().json<T>('server', `${line} --data ${network().edges[0]!.data}`)
    const click = (name: string, page = eve) => page.getByRole('button', { name, exact: true }).last().click()
    const rowOf = (text: string, page = eve) => page.getByRole('row').filter({ hasText: text })
    const dialog = () => eve.getByRole('dialog')
    const refusal = () => dialog().getByRole('alert').innerText()
    const recordsAt = async (name: string) =>
      (await network().json<RecordList>('ada', `domain dns list example.test ${name}`)).records.map(
        ({ type, data }) => `${type} ${data}`,
      )

    async function join(name: string, terms: string, isShared = false): Promise<Page> {
      const { link } = await onServer<{ link: string }>(`network invite ${terms} --uses 1`)
      const page = await openBrowser(link)
      await page.getByLabel('Your name').fill(name)
      await page.getByLabel('Shared computer').setChecked(isShared)
      await click('Join', page)
      await page.getByRole('button', { name, exact: true }).waitFor()
      return page
    }

    async function chooseRole(name: string, role: string): Promise<void> {
      await eve.getByTitle(`Change the role of ${name}`).click()
      await dialog().getByLabel('Role').selectOption(role)
    }

    async function fillRecord(name: string, type: string, data: string): Promise<void> {
      await click('Add a record')
      await dialog().getByLabel('Name', { exact: true }).fill(name)
      await dialog().getByLabel('Type', { exact: true }).selectOption(type)
      await dialog().getByLabel('Data').fill(data)
    }

    test('the last administrator keeps the role, and sees a guest arrive', async () => {
      eve = await join('eve', 'administrator')
      await visit(eve, 'members')
      await chooseRole('eve', 'viewer')
      await click('Save')
      assert.match(await refusal(), /is the last administrator/)
      await click('Close')
      carl = await join('carl', 'publisher --site blog', true)
      await rowOf('carl').waitFor()
    })

    test('a limited member reads nothing of other sites in the history and the keys', async () => {
      for (const [place, shown] of [
        ['history', 'joined'],
        ['keys', 'There are no keys'],
      ] as const) {
        await visit(carl, place)
        await carl.getByText(shown).first().waitFor()
        assert.doesNotMatch(await carl.innerText('main'), /shop|example\.test/)
      }
    })

    test('a stale form gives back no right, and a mistyped site causes a warning', async () => {
      await chooseRole('carl', 'viewer')
      await onServer('network role carl publisher --domain new.test')
      await click('Save')
      assert.match(await refusal(), /role of this member has changed/)
      await click('Close')
      await rowOf('carl').getByText('new.test').waitFor()
      await click('Invite')
      await eve.getByLabel('For', { exact: true }).selectOption('named')
      await eve.getByLabel('Sites', { exact: true }).fill('shpo')
      await click('Create the invitation')
      await eve.getByText('There is no site shpo yet').waitFor()
      await click('Close')
    })

    test('a publisher of one domain adds it, and creates a key for it', async () => {
      await visit(carl, 'domains')
      await confirm(carl, 'Add a domain', { Domain: 'new.test' }, 'Add')
      await rowOf('new.test', carl).waitFor()
      await visit(carl, 'keys')
      await click('New key', carl)
      await carl.getByLabel('Name', { exact: true }).fill('acme')
      await carl.getByLabel('Domains', { exact: true }).fill('new.test')
      await carl.getByLabel('Publish and roll back').uncheck()
      await carl.getByLabel('Change DNS records').check()
      await click('Create the key', carl)
      await carl.getByText(/^inxtk1_/).waitFor()
      await click('Close', carl)
      await rowOf('acme', carl).getByText('new.test').waitFor()
    })

    test('a member who joined on a shared computer stores no key, and can download it before signing out', async () => {
      const key = await carl.evaluate<string>("sessionStorage['inxt-key']")
      assert.doesNotMatch(await carl.evaluate<string>('JSON.stringify(localStorage)'), /privateKey/)
      await click('Sign out', carl)
      const [file] = await Promise.all([carl.waitForEvent('download'), click('Download the key', carl)])
      assert.equal(JSON.parse(await readFile(await file.path(), 'utf8')).privateKey, key)
      await click('Forget the key', carl)
      await carl.getByRole('heading', { name: 'Sign in to' }).waitFor()
      await carl.close()
    })

    test('a demotion asks before it revokes the device of a colleague', async () => {
      await onServer('network role ada administrator')
      const { link } = await network().json<{ link: string }>('ada', 'network device link --for carl')
      await network().json('tablet', `network join ${link} --as tablet`)
      await rowOf('ada').getByText('Administrator').waitFor()
      await chooseRole('ada', 'publisher')
      await click('Save')
      await eve.locator('.question').getByText('tablet of carl').waitFor()
      await click('Cancel')
      await network().json('tablet', 'sites')
    })

    test('a URL is no target, and a SITE record replaces a CNAME in one step', async () => {
      await visit(eve, 'domains/example.test')
      await fillRecord('www', 'CNAME', 'https://host.example.net/')
      await click('Review')
      assert.match(await refusal(), /is not a host name/)
      await dialog().getByLabel('Data').fill('host.example.net')
      await click('Review')
      await click('Save')
      await rowOf('CNAME').first().waitFor()
      await fillRecord('www', 'SITE', 'shop')
      await click('Review')
      assert.match(await refusal(), /Replace the existing record instead\.\s+If you use a terminal$/)
      await dialog().getByLabel('Replace existing records').check()
      await click('Review')
      await dialog().getByText('- www 300 CNAME').waitFor()
      await click('Save')
      await dialog().waitFor({ state: 'detached' })
      assert.deepEqual(await recordsAt('www'), ['SITE shop'])
      await visit(eve, 'sites/shop/domains')
      await eve.getByText('A host of example.test shows it').waitFor()
    })

    test("an edit of a record that a colleague has changed fails, and the table shows the colleague's", async () => {
      await visit(eve, 'domains/example.test')
      await eve.getByTitle('Edit note TXT').click()
      await network().json('ada', 'domain dns set example.test note TXT newer')
      await dialog().getByLabel('Data').fill('stale')
      await click('Review')
      assert.match(await refusal(), /Somebody may have changed it\.\s+If you use a terminal$/)
      await click('Close')
      await eve.getByRole('cell', { name: '"newer"', exact: true }).waitFor()
    })

    test('DNSSEC says what holds now, and labels the DS records of a rollover', async () => {
      for (const [task, outcome] of [
        ['sign', 'is signed, and no key rollover is running.'],
        ['ksk', 'is signed, and a key rollover is running.'],
      ] as const) {
        await click('Manage DNSSEC')
        await eve.getByLabel('Task').selectOption(task)
        await click('Apply')
        await eve.getByText(outcome).waitFor()
        await click('Close')
        await eve.getByText('Digest type').first().waitFor()
      }
      await eve.getByText('New key', { exact: true }).waitFor()
      const text = await eve.textContent('main')
      const [, waiting] = /Key (\d+) waits/.exec(text!)!
      assert.match(text!, new RegExp(`New key${waiting} 13 2 .*Key tag${waiting}Algorithm13`))
      await inspectWithPhone(eve, 'ds-records')
    })

    test('a text that is no invitation is refused without a question', async () => {
      await visit(eve, 'partners')
      await confirm(eve, 'Use an invitation', { Invitation: 'garbage' }, 'Continue')
      assert.match(
        await refusal(),
        /is not an invitation\s+Paste the whole invitation of the other team\.\s+If you/,
      )
      await click('Close')
    })

    test('a stale form does not overwrite a newer quota, and keeps the part that was not edited', async () => {
      const { id } = await onServer<{ id: string }>('partner invite')
      await eve.reload()
      await click('Quota')
      await onServer(`partner quota ${id} --disk 300MiB`)
      await dialog().getByLabel('Traffic').fill('7')
      await click('Save')
      assert.match(await refusal(), /partnership has changed since the page showed it/)
      await click('Close')
      await eve.getByText('of 300 MiB').waitFor()
      await confirm(eve, 'Quota', { 'Traffic in a month, in GiB': '7' }, 'Save')
      await eve.getByText(/of 300 MiB\. .* of 7(\.0+)? GiB/).waitFor()
    })

    test('a rollback keeps the version that its dialog has shown, while the page behind it waits', async () => {
      const publish = async (text: string): Promise<void> => {
        await mkdir(joinPath(network().folder, 'news'), { recursive: true })
        await writeFile(joinPath(network().folder, 'news', 'index.html'), text)
        await network().json('ada', `publish news news --message ${text}`)
      }
      for (const text of ['first', 'second']) await publish(text)
      await eve.clock.install()
      await visit(eve, 'sites/news/versions')
      await click('Roll back')
      await dialog().getByText('1 change').waitFor()
      await publish('hotfix')
      await eve.clock.runFor(35_000)
      await click('Roll back')
      assert.match(await refusal(), /The live version of news has changed since the page showed it/)
      assert.equal(await rowOf('hotfix').count(), 0)
      await click('Close')
      await rowOf('hotfix').getByText('Live').waitFor()
    })

    test('a new site asks before it takes a name, also if it only adds files', async () => {
      for (let i = 0; i < 250; i++) await writeFile(joinPath(network().folder, 'news', `a${i}.txt`), `${i}`)
      await visit(eve, 'sites/_new')
      await eve.getByLabel('Name of the site').fill('news')
      await eve.locator('input[type=file]').setInputFiles(joinPath(network().folder, 'news'))
      await click('Show changes')
      await eve.getByLabel('news exists already').waitFor()
      assert.ok(await eve.getByRole('button', { name: 'Publish', exact: true }).isDisabled())
      assert.match((await eve.textContent('main'))!, /and 50 more/)
    })

    test('the list of keys refreshes, and a newer key of the same name is not revoked', async () => {
      await visit(eve, 'keys')
      await eve
        .getByRole('region', { name: 'List of keys' })
        .getByText(/no keys|Made by/)
        .waitFor()
      const create = () => network().json('ada', 'key new reused --site news --scope publish')
      await create()
      await rowOf('reused').getByRole('button', { name: 'Revoke' }).click()
      await network().json('ada', 'key revoke reused')
      await create()
      await dialog().getByRole('button', { name: 'Revoke' }).click()
      assert.match(await refusal(), /The key reused has changed since the page showed it/)
      await click('Close')
      await rowOf('reused').getByRole('button', { name: 'Revoke' }).click()
      await dialog().getByRole('button', { name: 'Revoke' }).click()
      await eve.getByText('reused is revoked.').waitFor()
    })

    test("a colleague's heartbeat at the same host is not replaced", async () => {
      await using server = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
      await once(server, 'listening')
      const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
      await onServer(`network notify set --heartbeat ${origin}/first`)
      await visit(eve, 'monitoring')
      await eve.getByTitle('Set the heartbeat').click()
      await dialog().getByLabel('URL').fill(`${origin}/mine`)
      await onServer(`network notify set --heartbeat ${origin}/newer`)
      await click('Save')
      assert.match(await refusal(), /heartbeat has changed since the page showed it/)
      await click('Close')
      await eve.getByTitle('Remove the heartbeat').click()
      await dialog().getByRole('button', { name: 'Remove' }).click()
      await eve.getByText('The heartbeat is removed.').waitFor()
    })

    test('a change before the last 20 can be shown and undone', async () => {
      await visit(eve, 'domains/new.test')
      for (let i = 0; i <= 20; i++) {
        await fillRecord(`n${i}`, 'TXT', `change ${i}.`)
        await click('Review')
        await click('Save')
        await dialog().waitFor({ state: 'detached' })
      }
      const changeOf = (i: number) => rowOf(`+ n${i} `)
      await changeOf(20).waitFor()
      assert.equal(await changeOf(0).count(), 0)
      await click('Show earlier changes')
      await changeOf(0).getByRole('button', { name: 'Undo' }).click()
      await click('Review')
      await dialog().locator('button[type=submit]').getByText('Undo').click()
      await rowOf('- n0 ').waitFor()
      assert.equal(await eve.getByRole('button', { name: 'Show earlier changes' }).count(), 0)
    })
  })
}
