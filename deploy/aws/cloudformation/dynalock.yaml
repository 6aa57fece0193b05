# A table for locks, and for keys and values, shared with programs that use dynalock.
#   aws cloudformation deploy --stack-name dynalock --template-file dynalock.yaml --parameter-overrides TableName=dynalock
AWSTemplateFormatVersion: "2010-09-09"
Description: A DynamoDB table in the layout dynalock.
Parameters:
  TableName:
    Type: String
    Description: The name of the table.
    AllowedPattern: "[a-zA-Z0-9_.-]{3,255}"
  PointInTimeRecovery:
    Type: String
    Description: Whether the table can be restored as of any second of the last weeks. Costs by size.
    AllowedValues: ["true", "false"]
    Default: "false"
  DeletionProtection:
    Type: String
    Description: Whether the table cannot be deleted until this is switched off.
    AllowedValues: ["true", "false"]
    Default: "true"
Resources:
  LockTable:
    Type: AWS::DynamoDB::Table
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      TableName: {Ref: TableName}
      BillingMode: PAY_PER_REQUEST
      KeySchema:
        - {AttributeName: id, KeyType: HASH}
        - {AttributeName: name, KeyType: RANGE}
      AttributeDefinitions:
        - {AttributeName: id, AttributeType: S}
        - {AttributeName: name, AttributeType: S}
      TimeToLiveSpecification:
        AttributeName: expires
        Enabled: true
      PointInTimeRecoverySpecification:
        PointInTimeRecoveryEnabled: {Ref: PointInTimeRecovery}
      DeletionProtectionEnabled: {Ref: DeletionProtection}
      Tags:
        - {Key: claviger, Value: dynalock}
Outputs:
  TableName:
    Description: The name of the table.
    Value: {Ref: LockTable}
  TableArn:
    Description: The ARN of the table, for policies.
    Value: {Fn::GetAtt: [LockTable, Arn]}
  Url:
    Description: The address of the table for Claviger.
    Value: {Fn::Sub: "dynamodb:${LockTable}?region=${AWS::Region}&layout=dynalock"}
