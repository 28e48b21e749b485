// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {EdgeRegistry} from "../contracts/EdgeRegistry.sol";
import {InxtToken} from "../contracts/InxtToken.sol";
import {LastingNameRegistry} from "../contracts/LastingNameRegistry.sol";
import {Members} from "../contracts/Members.sol";
import {NameRecords} from "../contracts/NameRecords.sol";
import {Network} from "./Network.sol";

/// @notice This contract is the sequencer, and also the registrar.
contract MembersTest is Network {
    uint256 private constant KEY = 7;
    Members private members;

    function setUp() public override {
        vm.warp(START);
        vm.coinbase(address(this));
        address last = _next(3);
        token = InxtToken(_create("InxtToken", abi.encode(last, 1000, address(0), 0)));
        bytes memory values = abi.encode(0, last, this, address(0), suffixNode);
        registry = LastingNameRegistry(_create("LastingNameRegistry", values));
        edges = EdgeRegistry(_create("EdgeRegistry", abi.encode(token, last, last, 1, 0)));
        address[] memory open = new address[](1);
        open[0] = address(registry);
        members = Members(_create("Members", abi.encode(token, registry, edges, open, "first")));
    }

    function test_an_invitation_is_limited_by_role_uses_and_time() public {
        _invite(Members.Role.Publisher, 2);
        _refuse(ALICE, Members.Role.Edge, "a", "The invitation is for a publisher, not for an edge.");
        _refuse(ALICE, Members.Role.Publisher, string(new bytes(65)), "The name of a member has at most 64 bytes.");
        _join(ALICE, Members.Role.Publisher, "a");
        _refuse(ALICE, Members.Role.Publisher, "a", "This key is a member already.");
        vm.assertEq(members.invitations()[0].usesLeft, 1);
        _join(BOB, Members.Role.Publisher, "b");
        string memory closed = "The invitation has expired, is used up, or was revoked.";
        _refuse(CAROL, Members.Role.Publisher, "c", closed);
        _invite(Members.Role.Publisher, 2);
        members.revoke(vm.addr(KEY));
        _refuse(CAROL, Members.Role.Publisher, "c", closed);
        _invite(Members.Role.Publisher, 2);
        vm.warp(START + 1 days);
        _refuse(CAROL, Members.Role.Publisher, "c", closed);
        vm.assertEq(members.members().length, 3);
    }

    function test_the_lists_are_bounded_and_can_be_read_in_one_call() public {
        _invite(Members.Role.Publisher, 1000);
        for (uint160 i = 1; i < 300; ++i) {
            _join(address(0x1000 + i), Members.Role.Publisher, "a");
        }
        _refuse(ALICE, Members.Role.Publisher, "a", "The network has 300 members. Remove one of them first.");
        vm.assertEq(members.members{gas: 10_000_000}().length, 300);
        for (uint160 i = 1; i < 100; ++i) {
            members.invite(Members.Invitation(address(i), Members.Role.Edge, uint40(START + 1), 1));
        }
        vm.expectRevert(bytes("100 invitations are open. Revoke one of them first."));
        _invite(Members.Role.Edge, 1);
        vm.warp(START + 1);
        members.invite(Members.Invitation(ALICE, Members.Role.Edge, uint40(START + 2), 1));
        vm.assertEq(members.invitations().length, 2);
    }

    function test_an_edge_is_registered_once_and_leaves_with_its_member() public {
        _invite(Members.Role.Edge, 5);
        _join(ALICE, Members.Role.Edge, "a");
        _join(BOB, Members.Role.Publisher, "b");
        vm.startPrank(BOB);
        vm.expectRevert(bytes("This member was not invited as an edge."));
        members.registerEdge("b", _endpoint(), _proof());
        vm.expectRevert(bytes("Only the sequencer may do this."));
        members.remove(ALICE);
        members.remove(BOB);
        vm.startPrank(ALICE);
        members.registerEdge("a", _endpoint(), _proof());
        vm.expectRevert(bytes("This member has an edge already. Join with an empty data folder."));
        members.registerEdge("other", _endpoint(), _proof());
        vm.stopPrank();
        vm.assertEq(members.edges()[0].account, ALICE);
        members.remove(ALICE);
        vm.assertEq(members.edges().length + members.invitations().length + edges.edge("a", address(members)).entry, 0);
        vm.expectRevert(bytes("There is no such member."));
        members.remove(ALICE);
        vm.expectRevert(bytes("The sequencer cannot leave. Let another edge take over first."));
        members.remove(address(this));
    }

    function test_names_last_and_strangers_only_publish_for_members() public {
        _invite(Members.Role.Publisher, 5);
        _join(ALICE, Members.Role.Publisher, "a");
        (bytes32 node,,) = registry.register("site", ALICE, 1, SITE);
        vm.warp(START + 1000 * TERM);
        vm.assertEq(registry.owner(node), ALICE);
        bytes memory publish = abi.encodeCall(NameRecords.setContenthash, (node, SITE_2));
        vm.assertTrue(members.mayTransact(ALICE, address(registry), ""), "a member");
        vm.assertFalse(members.mayTransact(ALICE, address(token), ""), "another contract");
        vm.assertTrue(members.mayTransact(BOB, address(members), bytes.concat(Members.join.selector)), "joining");
        vm.assertFalse(members.mayTransact(BOB, address(registry), ""), "a stranger");
        vm.assertTrue(members.mayTransact(BOB, address(registry), publish), "a deploy key");
        members.remove(ALICE);
        vm.assertFalse(members.mayTransact(BOB, address(registry), publish), "the key of a removed member");
        vm.expectRevert(bytes("There is no such member."));
        members.assign(node, BOB);
        members.assign(node, address(this));
        vm.assertFalse(members.mayTransact(ALICE, address(registry), publish), "a removed member as a deploy key");
        registry.transferFrom(address(this), BOB, uint256(node));
        vm.expectRevert();
        registry.transferFrom(BOB, address(this), uint256(node));
    }

    function _invite(Members.Role role, uint32 uses) private {
        members.invite(Members.Invitation(vm.addr(KEY), role, uint40(block.timestamp + 1 days), uses));
    }

    function _join(address who, Members.Role role, string memory name) private {
        (uint8 v, bytes32 r, bytes32 s) = vm.sign(KEY, keccak256(abi.encode(block.chainid, who, role, name)));
        vm.prank(who);
        members.join(role, name, abi.encodePacked(r, s, v));
    }

    function _refuse(address who, Members.Role role, string memory name, string memory reason) private {
        vm.expectRevert(bytes(reason));
        _join(who, role, name);
    }
}
