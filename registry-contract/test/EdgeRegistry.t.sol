// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {IERC20Errors} from "@openzeppelin/contracts/interfaces/draft-IERC6093.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {EdgeRegistry} from "../contracts/EdgeRegistry.sol";
import {Powers} from "../contracts/Powers.sol";
import {HookedToken} from "./HookedToken.sol";
import {Network} from "./Network.sol";

/// @notice Entries, their three addresses, stakes, leaving and slashing.
contract EdgeRegistryTest is Network {
    bytes32 private constant KEY = keccak256("edge");
    address private constant SERVER = address(0x09E7A702);
    address private constant PAYOUT = address(0xBA1);

    function _enter() private {
        vm.prank(ALICE);
        edges.register(KEY, SERVER, PAYOUT, _endpoint(), STAKE_MIN, _proof());
    }

    function _edge() private pure returns (EdgeRegistry.Edge memory) {
        return EdgeRegistry.Edge(SERVER, STAKE_MIN, PAYOUT, 1, 0, _endpoint());
    }

    function test_an_edge_enters_with_its_stake() public {
        uint256 before = token.balanceOf(ALICE);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeOwnerSigned(KEY, ALICE, uint64(START), hex"51", 1);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeChanged(KEY, ALICE, _edge(), 2);
        _enter();
        vm.assertEq(before - token.balanceOf(ALICE), STAKE_MIN);
        vm.assertEq(token.balanceOf(address(edges)), STAKE_MIN);
        vm.assertEq(keccak256(abi.encode(edges.edge(KEY, ALICE))), keccak256(abi.encode(_edge())));
        vm.assertTrue(edges.isAnswerable(KEY, ALICE, SERVER), "its operator key");
        vm.assertFalse(edges.isAnswerable(KEY, ALICE, ALICE), "no other key");
        vm.assertFalse(edges.isAnswerable(KEY, BOB, SERVER), "no other entry");
    }

    function test_an_entry_is_refused_with_the_reason() public {
        vm.startPrank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeKeyInvalid.selector, bytes32(0), SERVER));
        edges.register(0, SERVER, PAYOUT, _endpoint(), STAKE_MIN, _proof());
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeKeyInvalid.selector, KEY, address(0)));
        edges.register(KEY, address(0), PAYOUT, _endpoint(), STAKE_MIN, _proof());
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeKeyInvalid.selector, KEY, SERVER));
        edges.register(KEY, SERVER, address(0), _endpoint(), STAKE_MIN, _proof());
        vm.expectRevert(
            abi.encodeWithSelector(EdgeRegistry.EdgeStakeInvalid.selector, STAKE_MIN - 1, STAKE_MIN)
        );
        edges.register(KEY, SERVER, PAYOUT, _endpoint(), STAKE_MIN - 1, _proof());
        for (uint256 i = 0; i < 4; ++i) {
            EdgeRegistry.Endpoint memory bad = _endpoint();
            if (i == 0) bad.ipv4 = 0;
            if (i == 1) bad.dnsPort = 0;
            if (i == 2) bad.httpPort = 0;
            if (i == 3) bad.overlayPort = 0;
            vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeEndpointInvalid.selector, bad));
            edges.register(KEY, SERVER, PAYOUT, bad, STAKE_MIN, _proof());
        }
        EdgeRegistry.Endpoint memory six = EdgeRegistry.Endpoint(0, bytes16(uint128(1)), 53, 80, 0, 4001);
        edges.register(KEY, SERVER, PAYOUT, six, STAKE_MIN, _proof());
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeTaken.selector, KEY, ALICE));
        edges.register(KEY, SERVER, PAYOUT, six, STAKE_MIN, _proof());
        vm.stopPrank();
        vm.prank(address(0xDEAD));
        vm.expectRevert(
            abi.encodeWithSelector(
                IERC20Errors.ERC20InsufficientAllowance.selector, address(edges), uint256(0), uint256(STAKE_MIN)
            )
        );
        edges.register(keccak256("poor"), SERVER, PAYOUT, six, STAKE_MIN, _proof());
    }

    /// Anybody can pay a stake to enter a key that is not theirs. The key's owner does not notice.
    function test_a_strangers_entry_blocks_nobody() public {
        vm.prank(BOB);
        edges.register(KEY, BOB, BOB, _endpoint(), STAKE_MIN, _proof());
        _enter();
        vm.assertEq(edges.edge(KEY, ALICE).operatorKey, SERVER);
        vm.startPrank(BOB);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeWriterMismatch.selector, KEY, ALICE, BOB));
        edges.setEndpoint(KEY, ALICE, _endpoint());
        edges.unbond(KEY);
        vm.assertEq(edges.edge(KEY, ALICE).withdrawableAt, 0);
    }

    function test_the_server_changes_the_endpoint_and_nothing_else() public {
        _enter();
        EdgeRegistry.Edge memory moved = _edge();
        moved.endpoint = EdgeRegistry.Endpoint(0x01020304, bytes16(uint128(6)), 1, 2, 0, 4);
        vm.startPrank(SERVER);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeChanged(KEY, ALICE, moved, 3);
        edges.setEndpoint(KEY, ALICE, moved.endpoint);
        bytes memory refusal = abi.encodeWithSelector(EdgeRegistry.EdgeUnknown.selector, KEY, SERVER);
        vm.expectRevert(refusal);
        edges.setKeys(KEY, SERVER, SERVER);
        vm.expectRevert(refusal);
        edges.addStake(KEY, 1);
        vm.expectRevert(refusal);
        edges.offer(KEY, SERVER);
        vm.expectRevert(refusal);
        edges.unbond(KEY);
        vm.expectRevert(refusal);
        edges.rebond(KEY);
        vm.expectRevert(refusal);
        edges.withdraw(KEY);
        vm.stopPrank();
        moved.endpoint.dnsPort = 0;
        vm.prank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeEndpointInvalid.selector, moved.endpoint));
        edges.setEndpoint(KEY, ALICE, moved.endpoint);
    }

    function test_a_replaced_operator_key_answers_for_one_more_term() public {
        _enter();
        vm.startPrank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeKeyInvalid.selector, KEY, address(0)));
        edges.setKeys(KEY, address(0), PAYOUT);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeKeyInvalid.selector, KEY, SERVER));
        edges.setKeys(KEY, SERVER, address(0));
        edges.setKeys(KEY, SERVER, CAROL);
        vm.assertEq(edges.edge(KEY, ALICE).payout, CAROL);
        edges.setKeys(KEY, BOB, PAYOUT);
        vm.assertTrue(edges.isAnswerable(KEY, ALICE, SERVER), "immediately after");
        vm.assertTrue(edges.isAnswerable(KEY, ALICE, BOB), "the new key");
        vm.warp(START + UNBONDING - 1);
        vm.assertTrue(edges.isAnswerable(KEY, ALICE, SERVER), "until the term is over");
        vm.warp(START + UNBONDING);
        vm.assertFalse(edges.isAnswerable(KEY, ALICE, SERVER), "not after it");
    }

    /// Terms of payment and statements name the number of an entry, which no later entry of the same key has.
    function test_a_later_entry_of_a_key_has_another_number_and_no_old_keys() public {
        _enter();
        vm.startPrank(ALICE);
        edges.setKeys(KEY, BOB, PAYOUT);
        edges.unbond(KEY);
        vm.warp(START + UNBONDING - 1);
        edges.rebond(KEY);
        edges.setKeys(KEY, CAROL, PAYOUT);
        edges.unbond(KEY);
        vm.warp(START + 2 * UNBONDING);
        edges.withdraw(KEY);
        edges.register(KEY, SERVER, PAYOUT, _endpoint(), STAKE_MIN, _proof());
        vm.assertEq(edges.edge(KEY, ALICE).entry, 2);
        vm.assertFalse(edges.isAnswerable(KEY, ALICE, BOB), "a key of the former entry");
        vm.assertFalse(edges.isAnswerable(KEY, ALICE, CAROL), "nor its last one");
    }

    function test_an_entry_moves_to_an_owner_who_accepts_it() public {
        _enter();
        bytes memory notOffered = abi.encodeWithSelector(EdgeRegistry.EdgeNotOffered.selector, KEY, ALICE, BOB);
        vm.prank(BOB);
        vm.expectRevert(notOffered);
        edges.accept(KEY, ALICE, _proof());
        vm.startPrank(ALICE);
        edges.offer(KEY, BOB);
        edges.offer(KEY, address(0));
        vm.stopPrank();
        vm.prank(BOB);
        vm.expectRevert(notOffered);
        edges.accept(KEY, ALICE, _proof());
        vm.prank(ALICE);
        edges.offer(KEY, BOB);
        vm.assertEq(edges.offers(KEY, ALICE), BOB);
        EdgeRegistry.Edge memory moved = _edge();
        moved.payout = BOB;
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeRemoved(KEY, ALICE, 1, 3);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeOwnerSigned(KEY, BOB, uint64(START), hex"51", 4);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeChanged(KEY, BOB, moved, 5);
        vm.startPrank(BOB);
        edges.accept(KEY, ALICE, _proof());
        vm.assertEq(edges.edge(KEY, ALICE).entry, 0);
        vm.assertTrue(edges.isAnswerable(KEY, BOB, SERVER), "its statements still bind it");
        edges.unbond(KEY);
        vm.warp(START + UNBONDING);
        uint256 before = token.balanceOf(BOB);
        edges.withdraw(KEY);
        vm.assertEq(token.balanceOf(BOB) - before, STAKE_MIN);
    }

    function test_an_owner_has_one_entry_for_a_key() public {
        _enter();
        _enter(KEY, BOB, BOB);
        vm.prank(ALICE);
        edges.offer(KEY, BOB);
        vm.prank(BOB);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeTaken.selector, KEY, BOB));
        edges.accept(KEY, ALICE, _proof());
    }

    function test_a_stake_grows() public {
        _enter();
        vm.startPrank(ALICE);
        EdgeRegistry.Edge memory richer = _edge();
        richer.stake += 5;
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeChanged(KEY, ALICE, richer, 3);
        edges.addStake(KEY, 5);
        vm.assertEq(token.balanceOf(address(edges)), STAKE_MIN + 5);
    }

    function test_a_stake_returns_once_and_after_its_term() public {
        _enter();
        uint256 before = token.balanceOf(ALICE);
        uint64 end = uint64(START + UNBONDING);
        vm.startPrank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeBonded.selector, KEY, uint64(0)));
        edges.withdraw(KEY);
        EdgeRegistry.Edge memory leaving = _edge();
        leaving.withdrawableAt = uint40(end);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeChanged(KEY, ALICE, leaving, 3);
        edges.unbond(KEY);
        bytes memory left = abi.encodeWithSelector(EdgeRegistry.EdgeLeft.selector, KEY, end);
        vm.expectRevert(left);
        edges.unbond(KEY);
        vm.expectRevert(left);
        edges.setEndpoint(KEY, ALICE, _endpoint());
        vm.expectRevert(left);
        edges.setKeys(KEY, ALICE, ALICE);
        vm.expectRevert(left);
        edges.addStake(KEY, 1);
        vm.warp(end - 1);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeBonded.selector, KEY, end));
        edges.withdraw(KEY);
        vm.warp(end);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeRemoved(KEY, ALICE, 1, 4);
        edges.withdraw(KEY);
        vm.assertEq(token.balanceOf(ALICE) - before, STAKE_MIN);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeUnknown.selector, KEY, ALICE));
        edges.withdraw(KEY);
        vm.assertEq(token.balanceOf(address(edges)), 0);
    }

    function test_leaving_by_mistake_can_be_undone() public {
        _enter();
        vm.startPrank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(EdgeRegistry.EdgeBonded.selector, KEY, uint64(0)));
        edges.rebond(KEY);
        edges.unbond(KEY);
        vm.warp(START + 10 * UNBONDING);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.EdgeChanged(KEY, ALICE, _edge(), 4);
        edges.rebond(KEY);
        edges.setEndpoint(KEY, ALICE, _endpoint());
    }

    function test_only_slashers_take_stakes_and_not_more_than_there_is() public {
        _enter();
        vm.prank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(Powers.PowerMissing.selector, bytes32("slasher"), ALICE));
        edges.slash(KEY, ALICE, 1, ALICE, 1);
        bytes4 invalid = EdgeRegistry.SlashInvalid.selector;
        vm.startPrank(address(policy));
        vm.expectRevert(abi.encodeWithSelector(invalid, KEY, STAKE_MIN + 1, uint96(0), STAKE_MIN));
        edges.slash(KEY, ALICE, STAKE_MIN + 1, BOB, 0);
        vm.expectRevert(abi.encodeWithSelector(invalid, KEY, uint96(1), uint96(2), STAKE_MIN));
        edges.slash(KEY, ALICE, 1, BOB, 2);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.StakeSlashed(KEY, ALICE, BOB, 300e18, 100e18, 3);
        edges.slash(KEY, ALICE, 400e18, BOB, 100e18);
        vm.stopPrank();
        vm.assertEq(token.balanceOf(edges.BURNED()), 300 * INXT);
        vm.assertEq(edges.rewards(BOB), 100 * INXT);

        uint256 before = token.balanceOf(BOB);
        vm.startPrank(BOB);
        vm.expectEmit(address(edges));
        emit EdgeRegistry.RewardCollected(BOB, 100 * INXT, 5);
        edges.collect();
        vm.assertEq(edges.collect(), 0);
        vm.stopPrank();
        vm.assertEq(token.balanceOf(BOB) - before, 100 * INXT);

        vm.startPrank(ALICE);
        vm.expectRevert(
            abi.encodeWithSelector(EdgeRegistry.EdgeStakeInvalid.selector, STAKE_MIN - 1, STAKE_MIN)
        );
        edges.addStake(KEY, 400e18 - 1);
        edges.addStake(KEY, 400e18);
        vm.assertEq(token.balanceOf(address(edges)), STAKE_MIN);
    }

    function test_an_edge_that_left_can_be_slashed_until_its_stake_is_withdrawn() public {
        _enter();
        vm.prank(ALICE);
        edges.unbond(KEY);
        vm.warp(START + UNBONDING);
        vm.prank(address(policy));
        edges.slash(KEY, ALICE, STAKE_MIN, BOB, 1);
        vm.prank(ALICE);
        edges.withdraw(KEY);
        vm.assertEq(token.balanceOf(address(edges)), 1);
    }

    function test_a_token_that_calls_back_is_refused() public {
        HookedToken hooked = new HookedToken();
        EdgeRegistry fragile = new EdgeRegistry(hooked, GOVERNOR, address(this), STAKE_MIN, UNBONDING);
        hooked.mint(address(hooked), 10 * STAKE_MIN);
        vm.startPrank(address(hooked));
        hooked.approve(address(fragile), type(uint256).max);
        fragile.register(KEY, SERVER, PAYOUT, _endpoint(), STAKE_MIN, _proof());
        fragile.register(keccak256("other"), SERVER, PAYOUT, _endpoint(), STAKE_MIN, _proof());
        fragile.unbond(KEY);
        vm.warp(START + UNBONDING);
        hooked.arm(address(fragile), abi.encodeCall(EdgeRegistry.withdraw, (KEY)));
        fragile.withdraw(KEY);
        vm.assertTrue(hooked.called(), "the attack took place");
        vm.assertFalse(hooked.succeeded(), "and failed");
        vm.assertEq(
            hooked.answer(),
            abi.encodeWithSelector(ReentrancyGuardTransient.ReentrancyGuardReentrantCall.selector)
        );
        vm.assertEq(hooked.balanceOf(address(fragile)), STAKE_MIN);
        vm.stopPrank();
    }
}
