// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {PaymentAccounts} from "../contracts/PaymentAccounts.sol";
import {Powers} from "../contracts/Powers.sol";
import {Network} from "./Network.sol";

/// @notice The rules of accounts. This test is the collector, so bills need no signatures.
contract PaymentAccountsTest is Network {
    uint96 private constant DAILY = 24e18;

    function setUp() public override {
        super.setUp();
        accounts = new PaymentAccounts(token, GOVERNOR, address(this), WITHDRAWAL, 1);
        vm.prank(ALICE);
        token.approve(address(accounts), type(uint256).max);
        vm.startPrank(ALICE);
        accounts.deposit(ALICE, 1000e18);
        accounts.setDailyMax(DAILY);
        accounts.setApprovers(_approvers(1));
        vm.stopPrank();
    }

    function _approvers(uint160 first) private pure returns (PaymentAccounts.Approvers memory approvers) {
        approvers = PaymentAccounts.Approvers(2, new address[](3));
        for (uint160 i = 0; i < 3; ++i) {
            approvers.keys[i] = address(first + i);
        }
    }

    function _charge(uint96 amount) private returns (uint256) {
        return _charge(amount, _approvers(1), uint40(block.timestamp), uint40(block.timestamp + 1));
    }

    function _charge(uint96 amount, PaymentAccounts.Approvers memory approvers, uint40 start, uint40 end)
        private
        returns (uint256)
    {
        PaymentAccounts.Bill[] memory bills = new PaymentAccounts.Bill[](1);
        bills[0] = PaymentAccounts.Bill(ALICE, amount);
        bytes24 id = bytes24(keccak256(abi.encodePacked(approvers.needed, approvers.keys)));
        return accounts.charge(bills, PaymentAccounts.Approval(id, start, end), CAROL, 500);
    }

    function test_anybody_adds_to_an_account() public {
        vm.prank(ALICE);
        accounts.deposit(BOB, 5e18);
        vm.assertEq(accounts.account(BOB).balance, 5e18);
        vm.assertEq(accounts.account(BOB).sequence, 1);
        vm.assertEq(accounts.available(BOB), 0, "without a maximum nothing can be taken");
    }

    function test_the_count_of_changes_wraps_and_never_locks_a_deposit() public {
        vm.prank(ALICE);
        accounts.announceWithdrawal(1000e18);
        // The three slots before the accounts belong to Powers.
        bytes32 slot = keccak256(abi.encode(ALICE, 3));
        vm.store(address(accounts), slot, vm.load(address(accounts), slot) | bytes32(uint256(0xffffff) << 232));
        vm.assertEq(accounts.account(ALICE).sequence, type(uint24).max);
        vm.warp(block.timestamp + WITHDRAWAL);
        vm.prank(ALICE);
        vm.assertEq(accounts.withdraw(), 1000e18);
    }

    function test_a_charge_pays_the_receiver_and_burns_a_share() public {
        uint256 before = token.balanceOf(CAROL);
        vm.expectEmit(address(accounts));
        emit PaymentAccounts.Charged(ALICE, CAROL, 10e18, 0, 4);
        vm.assertEq(_charge(10e18), 9.5e18);
        vm.assertEq(token.balanceOf(CAROL) - before, 9.5e18);
        vm.assertEq(accounts.account(ALICE).balance, 990e18);
        vm.assertEq(token.balanceOf(address(accounts)), 990.5e18, "what is burned stays without an owner");
    }

    function test_edges_take_at_most_the_maximum_of_a_day() public {
        vm.assertEq(accounts.available(ALICE), DAILY);
        _charge(100e18);
        vm.assertEq(accounts.account(ALICE).balance, 976e18);
        vm.assertEq(accounts.available(ALICE), 0);
        vm.warp(block.timestamp + 1 hours);
        vm.assertEq(accounts.available(ALICE), 1e18);
        _charge(5e17);
        vm.assertEq(accounts.available(ALICE), 5e17);
        vm.warp(block.timestamp + 400 days);
        vm.assertEq(accounts.available(ALICE), 30 * DAILY, "older allowances stay with the owner");
    }

    function test_a_lower_maximum_keeps_what_edges_may_take_already() public {
        vm.warp(block.timestamp + 10 days);
        vm.prank(ALICE);
        accounts.setDailyMax(1e18);
        vm.assertEq(accounts.available(ALICE), 11 * uint256(DAILY));
        vm.warp(block.timestamp + 10 days);
        vm.assertEq(accounts.available(ALICE), 11 * uint256(DAILY), "it does not grow further");
    }

    function test_no_maximum_is_too_large() public {
        vm.startPrank(ALICE);
        accounts.setDailyMax(type(uint96).max - 1);
        vm.warp(block.timestamp + 30 days);
        vm.assertEq(accounts.available(ALICE), 1000e18);
        accounts.setDailyMax(1);
        vm.assertEq(accounts.account(ALICE).allowance, type(uint96).max);
        vm.stopPrank();
    }

    function test_a_bill_above_the_balance_is_paid_in_part() public {
        vm.prank(ALICE);
        accounts.setDailyMax(2000e18);
        vm.expectEmit(address(accounts));
        emit PaymentAccounts.Charged(ALICE, CAROL, 1000e18, 500e18, 5);
        vm.assertEq(_charge(1500e18), 950e18);
        vm.assertEq(accounts.account(ALICE).balance, 0);
    }

    function test_only_collectors_charge() public {
        vm.expectRevert(abi.encodeWithSelector(Powers.PowerMissing.selector, accounts.COLLECTOR(), BOB));
        vm.prank(BOB);
        accounts.charge(new PaymentAccounts.Bill[](0), PaymentAccounts.Approval(0, 0, 1), BOB, 0);
    }

    function test_a_withdrawal_is_announced_first() public {
        vm.startPrank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(PaymentAccounts.WithdrawalNotDue.selector, ALICE, 0));
        accounts.withdraw();
        accounts.announceWithdrawal(990e18);
        uint40 due = uint40(block.timestamp) + WITHDRAWAL;
        vm.expectRevert(abi.encodeWithSelector(PaymentAccounts.WithdrawalNotDue.selector, ALICE, due));
        accounts.withdraw();
        vm.stopPrank();
        _charge(20e18);
        vm.warp(due);
        uint256 before = token.balanceOf(ALICE);
        vm.startPrank(ALICE);
        vm.assertEq(accounts.withdraw(), 980e18);
        vm.assertEq(token.balanceOf(ALICE) - before, 980e18);
        vm.expectRevert(abi.encodeWithSelector(PaymentAccounts.WithdrawalNotDue.selector, ALICE, 0));
        accounts.withdraw();
        vm.stopPrank();
    }

    function test_a_withdrawal_can_be_called_off() public {
        vm.startPrank(ALICE);
        accounts.announceWithdrawal(990e18);
        accounts.announceWithdrawal(0);
        vm.warp(block.timestamp + WITHDRAWAL);
        vm.expectRevert(abi.encodeWithSelector(PaymentAccounts.WithdrawalNotDue.selector, ALICE, 0));
        accounts.withdraw();
        vm.stopPrank();
    }

    function test_approvers_are_distinct_and_enough() public {
        PaymentAccounts.Approvers[5] memory invalid =
            [_approvers(1), _approvers(1), _approvers(1), _approvers(1), _approvers(1)];
        invalid[0].needed = 0;
        invalid[1].needed = 4;
        invalid[2].keys = new address[](8);
        invalid[3].keys[1] = invalid[3].keys[0];
        invalid[4].keys[0] = address(0);
        for (uint256 i = 0; i < invalid.length; ++i) {
            vm.expectRevert(
                abi.encodeWithSelector(PaymentAccounts.ApproversInvalid.selector, invalid[i].needed)
            );
            vm.prank(BOB);
            accounts.setApprovers(invalid[i]);
        }
    }

    function test_approvers_are_known_by_their_id() public {
        bytes24 id = accounts.account(ALICE).approvers;
        vm.assertEq(bytes32(id), bytes32(accounts.approversId(_approvers(1))));
        vm.assertEq(accounts.approversOf(id).needed, 2);
        vm.assertEq(accounts.approversOf(id).keys[2], address(3));
        vm.prank(BOB);
        accounts.setApprovers(_approvers(1));
        vm.assertEq(bytes32(accounts.account(BOB).approvers), bytes32(id), "shared with others");
    }

    function test_former_approvers_sign_for_the_time_before_only() public {
        uint40 first = uint40(block.timestamp);
        vm.expectRevert(
            abi.encodeWithSelector(PaymentAccounts.ApproversRecent.selector, first + uint256(WITHDRAWAL))
        );
        vm.prank(ALICE);
        accounts.setApprovers(_approvers(7));
        vm.warp(first + WITHDRAWAL);
        vm.prank(ALICE);
        accounts.setApprovers(_approvers(7));
        uint40 second = uint40(block.timestamp);

        vm.assertEq(_charge(1e18, _approvers(1), first, second), 0.95e18);
        vm.assertEq(_charge(1e18, _approvers(7), second, second + 1), 0.95e18);
        _refuses(_approvers(1), first, second + 1);
        _refuses(_approvers(1), first - 1, second);
        _refuses(_approvers(7), second - 1, second);
        _refuses(_approvers(9), second, second + 1);
    }

    function test_approvers_sign_for_the_period_in_which_they_are_named() public {
        accounts = new PaymentAccounts(token, GOVERNOR, address(this), WITHDRAWAL, 1 hours);
        vm.warp(START - (START % 1 hours) + 59 minutes);
        vm.prank(ALICE);
        accounts.setApprovers(_approvers(1));
        vm.assertEq(accounts.account(ALICE).approversFrom, START - (START % 1 hours));
    }

    function _refuses(PaymentAccounts.Approvers memory approvers, uint40 start, uint40 end) private {
        bytes24 id = bytes24(keccak256(abi.encodePacked(approvers.needed, approvers.keys)));
        vm.expectRevert(abi.encodeWithSelector(PaymentAccounts.ApproversMismatch.selector, ALICE, id));
        _charge(1e18, approvers, start, end);
    }
}
