// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {MessageHashUtils} from "@openzeppelin/contracts/utils/cryptography/MessageHashUtils.sol";
import {Strings} from "@openzeppelin/contracts/utils/Strings.sol";
import {Labels} from "../contracts/Labels.sol";
import {NameRecords} from "../contracts/NameRecords.sol";
import {TeamAccount} from "../contracts/TeamAccount.sol";
import {TeamRegistry} from "../contracts/TeamRegistry.sol";
import {Network} from "./Network.sol";

/// @notice Alice has founded a team that owns "shop" and "blog". Bob is its publisher of "shop".
contract TeamRegistryTest is Network {
    uint32 private constant PUBLISH = 1;
    uint32 private constant DNS = 2;

    address private bob = vm.addr(1);
    address private key = vm.addr(2);
    TeamRegistry private teams;
    address payable private team;
    mapping(address account => bytes signature) private consents;
    bytes32 private shop;
    bytes32 private blog;

    function setUp() public override {
        super.setUp();
        teams = TeamRegistry(_create("TeamRegistry", abi.encode(registry)));
        vm.prank(ALICE);
        team = payable(teams.create("alice"));
        consents[bob] = _consent(1, team);
        consents[key] = _consent(2, team);
        shop = _register("shop", ALICE, SITE);
        blog = _register("blog", ALICE, SITE);
        vm.startPrank(ALICE);
        registry.safeTransferFrom(ALICE, team, uint256(shop));
        registry.safeTransferFrom(ALICE, team, uint256(blog));
        vm.stopPrank();
        _send(ALICE, _member(TeamRegistry.Kind.Joined, bob, TeamRegistry.Role.Publisher, "news shop"));
    }

    function test_a_team_has_its_own_address_and_members() public {
        vm.prank(CAROL);
        address other = teams.create("carol");
        vm.prank(ALICE);
        address second = teams.create("alice");
        vm.assertTrue(other != team && second != team && teams.isTeam(other) && teams.isTeam(second), "teams");
        vm.assertFalse(teams.isTeam(ALICE), "a wallet");
        _denies(CAROL, address(registry), _content(shop));
        _denies(CAROL, _member(TeamRegistry.Kind.Joined, CAROL, TeamRegistry.Role.Administrator, "*"));
        vm.expectRevert(abi.encodeWithSelector(Labels.LabelLengthInvalid.selector, 0));
        teams.create("");
    }

    function test_a_publisher_changes_the_records_of_its_sites_and_nothing_else() public {
        _execute(bob, address(registry), _content(shop));
        _execute(bob, address(registry), _zone(shop));
        _execute(bob, address(profiles), _text(shop));
        vm.assertEq(registry.contenthash(shop), SITE_2);
        vm.assertEq(registry.zonehash(shop), RAW);
        vm.assertEq(profiles.text(shop, "inxt.passwords"), "1");
        _denies(bob, address(registry), _content(blog));
        _denies(bob, address(profiles), _text(blog));
        _denies(bob, address(token), _content(shop));
        _denies(bob, address(token), _text(shop));
        _denies(bob, address(registry), abi.encodeCall(registry.transferFrom, (team, bob, uint256(shop))));
        _denies(bob, address(registry), abi.encodeCall(registry.setApprovalForAll, (bob, true)));
        _denies(bob, address(claims), abi.encodeCall(claims.claim, ("example.com", shop)));
        _denies(bob, bob, "");
        _send(ALICE, _member(TeamRegistry.Kind.RoleChanged, bob, TeamRegistry.Role.Viewer, "*"));
        _denies(bob, address(registry), _content(shop));
        _denies(bob, _key(PUBLISH, "shop", 0));
    }

    function test_only_an_administrator_spends_and_sells() public {
        vm.deal(address(this), 5);
        (bool isPaid,) = team.call{value: 5}("");
        vm.assertTrue(isPaid, "ether");
        vm.expectRevert();
        vm.prank(bob);
        TeamAccount(team).execute(address(registry), 5, _content(shop));
        vm.prank(ALICE);
        TeamAccount(team).execute(CAROL, 5, "");
        vm.assertEq(CAROL.balance, 5);
        _execute(ALICE, address(claims), abi.encodeCall(claims.claim, ("example.com", shop)));
        vm.assertEq(claims.siteOf(claims.domainOf("example.com"), team), shop);
        _execute(ALICE, address(registry), abi.encodeCall(registry.transferFrom, (team, CAROL, uint256(shop))));
        vm.expectRevert(abi.encodeWithSelector(NameRecords.NameWriterMismatch.selector, shop, CAROL, 0, team));
        _execute(bob, address(registry), _content(shop));
    }

    function test_each_call_of_a_batch_is_checked() public {
        bytes[] memory batch = new bytes[](2);
        batch[0] = abi.encodeCall(TeamAccount.execute, (address(registry), 0, _content(shop)));
        batch[1] = abi.encodeCall(TeamAccount.execute, (address(registry), 0, _content(blog)));
        vm.expectRevert(abi.encodeWithSelector(TeamRegistry.TeamRightMissing.selector, team, bob));
        vm.prank(bob);
        TeamAccount(team).multicall(batch);
        vm.prank(ALICE);
        TeamAccount(team).multicall(batch);
        vm.assertEq(registry.contenthash(blog), SITE_2);
    }

    function test_nobody_chooses_a_delegate() public {
        vm.expectRevert(TeamRegistry.TeamHasNoDelegates.selector);
        _execute(ALICE, address(registry), abi.encodeCall(registry.setContentDelegate, (shop, key)));
        vm.expectRevert(TeamRegistry.TeamHasNoDelegates.selector);
        _execute(ALICE, address(registry), abi.encodeCall(registry.setZoneDelegate, (shop, key)));
    }

    function test_a_key_needs_scope_site_time_and_sponsor() public {
        _send(bob, _key(PUBLISH, "*", uint64(block.timestamp + 10) * 1000));
        _execute(key, address(registry), _content(shop));
        _denies(key, address(registry), _content(blog));
        _denies(key, address(registry), _zone(shop));
        _denies(key, address(profiles), _text(shop));
        _denies(key, _key(PUBLISH, "shop", 0));
        vm.warp(block.timestamp + 9);
        _execute(key, address(registry), _content(shop));
        vm.warp(block.timestamp + 1);
        _denies(key, address(registry), _content(shop));
    }

    function test_a_key_of_an_administrator_has_only_its_own_sites() public {
        _send(ALICE, _key(DNS, "blog", 0));
        _execute(key, address(registry), _zone(blog));
        _denies(key, address(registry), _zone(shop));
        _denies(bob, _of(TeamRegistry.Kind.KeyRevoked, key));
        _send(key, _of(TeamRegistry.Kind.KeyRevoked, key));
        _denies(key, address(registry), _zone(blog));
        _rejects(_of(TeamRegistry.Kind.KeyAdopted, key));
        _rejects(_key(DNS, "blog", 0));
        _rejects(_member(TeamRegistry.Kind.Joined, key, TeamRegistry.Role.Viewer, "*"));
    }

    function test_a_key_ends_with_its_sponsor_for_ever() public {
        _send(bob, _key(PUBLISH, "shop", 0));
        _send(bob, _of(TeamRegistry.Kind.Removed, bob));
        _denies(bob, address(registry), _content(shop));
        _denies(key, address(registry), _content(shop));
        _send(ALICE, _member(TeamRegistry.Kind.Joined, bob, TeamRegistry.Role.Publisher, "*"));
        _execute(bob, address(registry), _content(blog));
        _denies(key, address(registry), _content(shop));
        _rejects(_of(TeamRegistry.Kind.KeyAdopted, key));
    }

    function test_an_adopted_key_outlasts_its_maker() public {
        _send(bob, _key(PUBLISH, "shop", 0));
        _denies(bob, _of(TeamRegistry.Kind.KeyAdopted, key));
        _send(ALICE, _of(TeamRegistry.Kind.KeyAdopted, key));
        _send(ALICE, _of(TeamRegistry.Kind.Removed, bob));
        _execute(key, address(registry), _content(shop));
    }

    function test_the_last_administrator_stays() public {
        _denies(bob, _of(TeamRegistry.Kind.Removed, ALICE));
        bytes memory needed = abi.encodeWithSelector(TeamRegistry.TeamNeedsAdministrator.selector, team);
        vm.expectRevert(needed);
        _send(ALICE, _of(TeamRegistry.Kind.Removed, ALICE));
        vm.expectRevert(needed);
        _send(ALICE, _member(TeamRegistry.Kind.RoleChanged, ALICE, TeamRegistry.Role.Publisher, "*"));
        _send(ALICE, _member(TeamRegistry.Kind.RoleChanged, bob, TeamRegistry.Role.Administrator, ""));
        _send(bob, _of(TeamRegistry.Kind.Removed, ALICE));
        _denies(ALICE, address(registry), _content(shop));
    }

    function test_nobody_joins_without_consent() public {
        consents[CAROL] = consents[bob];
        _rejects(_member(TeamRegistry.Kind.Joined, CAROL, TeamRegistry.Role.Viewer, "*"));
        consents[key] = _consent(2, CAROL);
        _rejects(_key(PUBLISH, "shop", 0));
    }

    function test_invalid_changes() public {
        _rejects(_of(TeamRegistry.Kind.Founded, CAROL));
        _rejects(_of(TeamRegistry.Kind.Removed, CAROL));
        _rejects(_of(TeamRegistry.Kind.KeyRevoked, bob));
        _rejects(_member(TeamRegistry.Kind.Joined, bob, TeamRegistry.Role.Viewer, "*"));
        _rejects(_member(TeamRegistry.Kind.RoleChanged, bob, TeamRegistry.Role.None, "*"));
        _rejects(_member(TeamRegistry.Kind.RoleChanged, bob, TeamRegistry.Role.Key, "*"));
        _rejects(_key(PUBLISH, new bytes(1400), 0));
        _rejects(_key(PUBLISH, "shop", 8.64e15 + 1));
        vm.expectRevert(abi.encodeWithSelector(Labels.LabelCharacterInvalid.selector, 0, bytes1("*")));
        _send(ALICE, _key(PUBLISH, "shop *", 0));
    }

    function test_changes_come_in_pages_and_have_a_digest() public {
        vm.prank(CAROL);
        address other = teams.create("carol");
        for (uint256 i = 0; i < 24; ++i) {
            _send(ALICE, _member(TeamRegistry.Kind.RoleChanged, bob, TeamRegistry.Role.Viewer, "*"));
        }
        (uint256 count, bytes32 digest, bytes[] memory first) = teams.changes(address(0), 0);
        (,, bytes[] memory rest) = teams.changes(address(0), 25);
        vm.assertEq(count, 27);
        vm.assertEq(first.length + rest.length, 27);
        bytes32 expected = 0;
        for (uint256 i = 0; i < 27; ++i) {
            expected = sha256(bytes.concat(expected, i < 25 ? first[i] : rest[i - 25]));
        }
        vm.assertEq(digest, expected);
        (count,, rest) = teams.changes(other, 0);
        vm.assertEq(count, 1);
        vm.assertEq(rest[0], first[2]);
        vm.assertEq(abi.decode(rest[0], (TeamRegistry.Change)).by, CAROL);
        (,, rest) = teams.changes(other, 5);
        vm.assertEq(rest.length, 0);
    }

    function _consent(uint256 secret, address to) private pure returns (bytes memory) {
        bytes memory text = bytes.concat("INXT: join the team ", bytes(Strings.toHexString(to)));
        (uint8 v, bytes32 r, bytes32 s) = vm.sign(secret, MessageHashUtils.toEthSignedMessageHash(text));
        return abi.encodePacked(r, s, v);
    }

    function _of(TeamRegistry.Kind kind, address account) private view returns (TeamRegistry.Change memory made) {
        (made.team, made.kind, made.account, made.name) = (team, kind, account, "name");
    }

    function _member(TeamRegistry.Kind kind, address account, TeamRegistry.Role role, bytes memory sites)
        private
        view
        returns (TeamRegistry.Change memory made)
    {
        made = _of(kind, account);
        (made.role, made.sites) = (role, sites);
    }

    function _key(uint32 scopes, bytes memory sites, uint64 untilAt)
        private
        view
        returns (TeamRegistry.Change memory made)
    {
        made = _of(TeamRegistry.Kind.KeyAdded, key);
        (made.scopes, made.sites, made.untilAt) = (scopes, sites, untilAt);
    }

    function _content(bytes32 node) private view returns (bytes memory) {
        return abi.encodeCall(registry.setContenthash, (node, SITE_2));
    }

    function _zone(bytes32 node) private view returns (bytes memory) {
        return abi.encodeCall(registry.setZonehash, (node, RAW));
    }

    function _text(bytes32 node) private view returns (bytes memory) {
        return abi.encodeCall(profiles.setText, (node, "inxt.passwords", "1"));
    }

    function _send(address sender, TeamRegistry.Change memory wanted) private {
        vm.prank(sender);
        teams.change(wanted, consents[wanted.account]);
    }

    function _execute(address sender, address to, bytes memory data) private {
        vm.prank(sender);
        TeamAccount(team).execute(to, 0, data);
    }

    function _denies(address sender, address to, bytes memory data) private {
        vm.expectRevert(abi.encodeWithSelector(TeamRegistry.TeamRightMissing.selector, team, sender));
        _execute(sender, to, data);
    }

    function _denies(address sender, TeamRegistry.Change memory wanted) private {
        vm.expectRevert(abi.encodeWithSelector(TeamRegistry.TeamRightMissing.selector, team, sender));
        _send(sender, wanted);
    }

    function _rejects(TeamRegistry.Change memory wanted) private {
        vm.expectRevert(abi.encodeWithSelector(TeamRegistry.TeamChangeInvalid.selector, team, wanted.account));
        _send(ALICE, wanted);
    }
}
