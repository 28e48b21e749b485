// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {EdgePayments} from "../contracts/EdgePayments.sol";
import {PaymentAccounts} from "../contracts/PaymentAccounts.sol";
import {Network} from "./Network.sol";

/// @notice Stands for the first contract, which kept the ends of bills by the approvers of accounts.
contract FirstPayments {
    mapping(uint48 entry => mapping(bytes24 approvers => uint40 end)) public paidUntil;

    function set(uint48 entry, bytes24 approvers, uint40 end) external {
        paidUntil[entry][approvers] = end;
    }
}

/// @notice Alice allows Carol's edge, the entry 1, to bill 2 INXT in each period.
contract EdgePaymentsTest is Network {
    uint40 private constant FROM = uint40((START / PERIOD + 1) * PERIOD);
    bytes32 private constant KEY = keccak256("edge");
    address private constant OPERATOR = address(0x09E);

    function setUp() public override {
        super.setUp();
        _enter(KEY, CAROL, OPERATOR);
        vm.startPrank(ALICE);
        accounts.deposit(ALICE, 300e18);
        accounts.setDailyMax(10e18);
        vm.stopPrank();
        _allow(0, 2e18);
    }

    function _allow(uint40 since, uint96 cap) private {
        EdgePayments.Limit[] memory limits = new EdgePayments.Limit[](2);
        limits[0] = EdgePayments.Limit(99e18, 1, 2);
        limits[1] = EdgePayments.Limit(cap, 0, 2);
        vm.prank(ALICE);
        payments.setTerms(since, [uint128(1), 2, 3, 4], limits);
    }

    function _bills(uint40 start, uint40 end, uint96 amount) private pure returns (EdgePayments.Bill[] memory bills) {
        bills = new EdgePayments.Bill[](1);
        bills[0] = EdgePayments.Bill(ALICE, start, end, amount);
    }

    function _claim(uint40 start, uint40 end, uint96 amount) private returns (uint256) {
        vm.prank(OPERATOR);
        return payments.claim(KEY, CAROL, _bills(start, end, amount));
    }

    function _expectAboveCap(uint40 start, uint40 end, uint96 amount, uint256 cap) private {
        vm.expectRevert(abi.encodeWithSelector(EdgePayments.BillAboveCap.selector, ALICE, amount, cap));
        _claim(start, end, amount);
    }

    function _expectInvalid(uint40 start, uint40 end, uint40 paidUntil) private {
        vm.expectRevert(abi.encodeWithSelector(EdgePayments.BillSpanInvalid.selector, ALICE, start, end, paidUntil));
        _claim(start, end, 1);
    }

    function _standing(bytes32 node) private view returns (EdgePayments.Standing memory) {
        bytes32[] memory nodes = new bytes32[](1);
        nodes[0] = node;
        return payments.standing(1, ALICE, nodes);
    }

    function _announce(address predecessor) private {
        payments = _createPayments(predecessor);
        vm.prank(GOVERNOR);
        accounts.grant("collector", address(payments));
        _allow(FROM, 2e18);
    }

    function test_an_edge_is_paid_up_to_its_caps() public {
        vm.warp(FROM + 1 days);
        _expectAboveCap(FROM, FROM + 1 days, 8e18 + 1, 8e18);
        _expectAboveCap(FROM - PERIOD, FROM, 1, 0);
        uint256 before = token.balanceOf(CAROL);
        vm.expectEmit(address(payments));
        emit EdgePayments.Billed(1, ALICE, FROM, FROM + 1 days, 8e18, 7.6e18);
        vm.assertEq(_claim(FROM, FROM + 1 days, 8e18), 7.6e18);
        vm.assertEq(token.balanceOf(CAROL) - before, 7.6e18);
        vm.assertEq(accounts.account(ALICE).balance, 292e18);
    }

    function test_other_edges_take_nothing_even_with_the_same_key() public {
        _enter(KEY, BOB, BOB);
        vm.warp(FROM + 1 days);
        vm.prank(BOB);
        vm.expectRevert(abi.encodeWithSelector(EdgePayments.BillAboveCap.selector, ALICE, 1, 0));
        payments.claim(KEY, BOB, _bills(FROM, FROM + 1 days, 1));
    }

    function test_only_the_payee_closes_a_period() public {
        vm.warp(FROM + 1 days);
        address[2] memory owners = [CAROL, ALICE];
        for (uint256 i = 0; i < 2; ++i) {
            vm.prank(ALICE);
            vm.expectRevert(abi.encodeWithSelector(EdgePayments.EdgeWriterMismatch.selector, KEY, owners[i], ALICE));
            payments.claim(KEY, owners[i], _bills(FROM, FROM + 1 days, 0));
        }
        vm.startPrank(CAROL);
        edges.unbond(KEY);
        vm.assertEq(payments.claim(KEY, CAROL, _bills(FROM, FROM + 1 days, 1e18)), 0.95e18, "also after it has left");
    }

    function test_no_period_is_paid_twice_or_before_its_end() public {
        vm.warp(FROM + 2 days);
        _claim(FROM, FROM + 1 days, 1e18);
        _expectInvalid(FROM + 1 days - 1, FROM + 2 days, FROM + 1 days);
        _expectInvalid(FROM + 2 days, FROM + 1 days, FROM + 1 days);
        _expectInvalid(FROM + 1 days, FROM + 2 days + 1, FROM + 1 days);
    }

    function test_new_terms_never_change_a_period_that_has_begun() public {
        vm.warp(FROM + 1);
        _allow(FROM, 9e18);
        _allow(FROM, 0);
        vm.assertEq(payments.termsOf(ALICE).from, FROM + PERIOD);
        vm.assertEq(_standing(0).offers.length, 2, "the terms that never applied are replaced");
        vm.assertEq(payments.termsOf(BOB).from, 0);
        vm.warp(FROM + 1 days);
        _expectAboveCap(FROM, FROM + 2 * PERIOD, 1, 0);
        _expectAboveCap(FROM + PERIOD, FROM + 2 * PERIOD, 1, 0);
        vm.assertEq(_claim(FROM, FROM + PERIOD, 2e18), 1.9e18);
    }

    function test_use_expires_after_90_days() public {
        vm.warp(FROM);
        _allow(0, 1e18);
        vm.warp(FROM + 90 days + PERIOD);
        _expectAboveCap(FROM, FROM + PERIOD, 1, 0);
        EdgePayments.Offer[] memory offers = _standing(0).offers;
        vm.assertEq(offers.length, 1);
        vm.assertEq(offers[0].cap, 1e18);
        vm.assertEq(offers[0].pricesMax[3], 4);
        _claim(FROM + PERIOD, FROM + 2 * PERIOD, 1e18);
    }

    function test_what_an_empty_account_could_not_pay_is_paid_after_a_deposit() public {
        vm.warp(FROM + 40 days);
        vm.assertEq(_claim(FROM, FROM + 40 days, 320e18), 285e18);
        vm.assertEq(_standing(0).owed, 20e18);
        vm.prank(ALICE);
        accounts.deposit(ALICE, 300e18);
        vm.warp(FROM + 45 days);
        vm.assertEq(_claim(FROM + 40 days, FROM + 40 days, 0), 19e18);
        vm.assertEq(_standing(0).owed, 0);
    }

    function test_a_name_is_accepted_by_its_owner_and_for_one_tenure() public {
        bytes32 node = _register("mysite", ALICE, SITE);
        vm.assertEq(_standing(node).acceptedFrom[0], 0);
        vm.prank(BOB);
        vm.expectRevert(abi.encodeWithSelector(EdgePayments.NameOwnerMismatch.selector, node, ALICE, BOB));
        payments.acceptName(0, node);
        vm.startPrank(ALICE);
        payments.acceptName(0, node);
        vm.warp(FROM + 1 days);
        payments.acceptName(0, node);
        registry.transferFrom(ALICE, BOB, uint256(node));
        vm.stopPrank();
        vm.assertEq(_standing(node).acceptedFrom[0], FROM, "the seller pays for the use before the sale");
        vm.prank(BOB);
        registry.transferFrom(BOB, ALICE, uint256(node));
        vm.assertEq(_standing(node).acceptedFrom[0], 0, "a name that returns is not accepted");
    }

    function test_a_successor_pays_only_what_its_predecessor_has_not() public {
        vm.warp(FROM + 1 days);
        _claim(FROM, FROM + 1 days, 1e18);
        address before = address(payments);
        _announce(before);
        vm.warp(FROM + 31 days);
        vm.assertFalse(payments.isOpen(), "both hold the power");
        vm.expectRevert(EdgePayments.PaymentsClosed.selector);
        _claim(FROM + 1 days, FROM + 2 days, 1e18);
        vm.prank(GOVERNOR);
        accounts.revoke("collector", before);
        vm.warp(FROM + 61 days);
        _expectInvalid(FROM, FROM + 2 days, FROM + 1 days);
        vm.assertEq(_claim(FROM + 1 days, FROM + 2 days, 1e18), 0.95e18);
    }

    function test_periods_that_approvers_signed_stay_paid() public {
        PaymentAccounts.Approvers memory approvers = PaymentAccounts.Approvers(1, new address[](1));
        approvers.keys[0] = BOB;
        vm.prank(ALICE);
        accounts.setApprovers(approvers);
        FirstPayments first = new FirstPayments();
        _announce(address(first));
        vm.prank(GOVERNOR);
        accounts.grant("collector", address(first));
        vm.warp(FROM + 30 days);
        vm.prank(GOVERNOR);
        accounts.revoke("collector", address(first));
        vm.warp(FROM + 61 days);
        first.set(1, accounts.approversId(approvers), type(uint40).max);
        vm.assertEq(_standing(0).paidUntil, FROM + 60 days, "a span in the future ends with the contract");
        first.set(1, accounts.approversId(approvers), FROM + 1 days);
        _expectInvalid(FROM, FROM + 2 days, FROM + 1 days);
        vm.assertEq(_claim(FROM + 1 days, FROM + 2 days, 1e18), 0.95e18);
    }

    function test_figures_are_checked() public {
        vm.expectRevert(abi.encodeWithSelector(EdgePayments.LimitsExceeded.selector, 33, 32));
        payments.setTerms(0, [uint128(0), 0, 0, 0], new EdgePayments.Limit[](33));
        vm.expectRevert(abi.encodeWithSelector(EdgePayments.BurnedShareInvalid.selector, 10_000));
        new EdgePayments(accounts, edges, registry, payments, PERIOD, 10_000);
        vm.expectRevert(PaymentAccounts.PeriodZero.selector);
        new PaymentAccounts(token, GOVERNOR, BOB, WITHDRAWAL, 0);
    }
}
